import { recognizeCopies } from '@coracle/raft-core'

/**
 * The error codes answer the caller's question after a failure: was the command applied?
 *
 * | code | applied? | what now? |
 * |---|---|---|
 * | `COMMAND_THREW` | up to the `throw` | `message` and `cause` are those of the command's error |
 * | `UNAVAILABLE` | no | no leader, a limit is reached, or the replica has stopped: retry later or elsewhere |
 * | `UPGRADE_PENDING` | no | retry when all members have the command |
 * | `KEY_REUSED` | no | the idempotency key belongs to another command or argument |
 * | `OUTCOME_UNKNOWN` | perhaps, at most once | retry with the same idempotency key |
 * | `DIVERGED` | not applicable | a replay gives other outcomes, or the state differs with `onDivergence: 'stop'`: the message says what to do |
 * | `VERSION_MISSING` | not applicable | start code that has the version, the command or the working migration that the message names |
 */
export type ReplicaErrorCode =
  | 'COMMAND_THREW'
  | 'UNAVAILABLE'
  | 'UPGRADE_PENDING'
  | 'KEY_REUSED'
  | 'OUTCOME_UNKNOWN'
  | 'DIVERGED'
  | 'VERSION_MISSING'

/** An operational error. The `code` is part of the API; the message may change. */
export class ReplicaError extends Error {
  static {
    recognizeCopies(this, 'ReplicaError')
  }

  override readonly name = 'ReplicaError'
  readonly code: ReplicaErrorCode

  constructor(code: ReplicaErrorCode, message: string, options?: ErrorOptions) {
    super(message, options)
    this.code = code
  }
}
