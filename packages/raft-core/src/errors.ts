import { recognizeCopies } from './copies.ts'
import type { NodeId } from './types.ts'

/**
 * Error codes, and whether the failed operation took effect.
 *
 * | code | took effect | action |
 * |---|---|---|
 * | `NOT_LEADER` | no | retry at `leader`, if it is known |
 * | `PROPOSAL_DROPPED` | no | retry later |
 * | `PROPOSAL_TOO_LARGE` | no | send a smaller command |
 * | `MEMBERSHIP_CHANGE_PENDING` | no | wait for the change in progress; with a new leader, wait for
 * a `read` |
 * | `MEMBERSHIP_CHANGE_REFUSED` | no | correct the change: the message says what is invalid |
 * | `OUTCOME_UNKNOWN` | unknown | retry only if the command is idempotent |
 * | `UNAVAILABLE` | not applicable | no quorum, or a limit is reached: retry later |
 * | `COMPACTED` | not applicable | the log no longer contains these entries |
 * | `RECOVERY_REFUSED` | no | correct the recovery: the message says what is unsafe |
 * | `WRONG_STORAGE` | not applicable | the storage belongs to another node, is an incomplete copy,
 * or cannot be copied: see the message |
 * | `STATE_MISSING` | not applicable | no snapshot covers the compacted log: pass the node's
 * durable state machine, or replace the member |
 * | `REMOVED` | unknown | the node was removed from the cluster; also the `cause` of `STOPPED` |
 * | `STOPPED` | unknown | the node was disposed, or failed for the reason in `cause` |
 */
export type RaftErrorCode =
  | 'NOT_LEADER'
  | 'PROPOSAL_DROPPED'
  | 'PROPOSAL_TOO_LARGE'
  | 'MEMBERSHIP_CHANGE_PENDING'
  | 'MEMBERSHIP_CHANGE_REFUSED'
  | 'OUTCOME_UNKNOWN'
  | 'UNAVAILABLE'
  | 'COMPACTED'
  | 'RECOVERY_REFUSED'
  | 'WRONG_STORAGE'
  | 'STATE_MISSING'
  | 'REMOVED'
  | 'STOPPED'

/** An operational error. The `code` is part of the API; the message may change. */
export class RaftError extends Error {
  /**
   * Matches errors from any loaded copy of this package. Compares by name, for compatibility with
   * version 0.2.
   */
  static override [Symbol.hasInstance](value: unknown): boolean {
    return value instanceof Error && value.name === 'RaftError'
  }

  override readonly name = 'RaftError'
  readonly code: RaftErrorCode
  /** The leader at the time of the error, or null if unknown. */
  readonly leader: NodeId | null

  constructor(
    code: RaftErrorCode,
    message: string,
    options: { readonly leader?: NodeId | null; readonly cause?: unknown } = {},
  ) {
    super(message, 'cause' in options ? { cause: options.cause } : undefined)
    this.code = code
    this.leader = options.leader ?? null
  }
}

/**
 * A violated invariant. The node stops (fail-stop), so that it does not continue from an invalid
 * state.
 */
export class InvariantError extends Error {
  static {
    recognizeCopies(this, 'InvariantError')
  }

  override readonly name = 'InvariantError'
}

/**
 * Asserts an invariant. Assertions also run in production, so pass a constant message to keep them
 * cheap.
 */
export function assert(condition: boolean, rule: string): asserts condition {
  if (!condition) throw new InvariantError(rule)
}
