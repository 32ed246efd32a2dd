import { brandClass } from '@coracle/raft-core/internal'

/**
 * Error codes. Each code indicates whether the command was applied.
 *
 * | code | applied? | details |
 * |---|---|---|
 * | `COMMAND_THREW` | no, unless `atomic` is off | `message` and `cause` describe the command's error |
 * | `UNAVAILABLE` | no | no leader, limit reached or replica stopped; retry later or elsewhere |
 * | `UPGRADE_PENDING` | no | retry once the command is deployed to all members |
 * | `KEY_REUSED` | no | the idempotency key was used with a different command or argument |
 * | `OUTCOME_UNKNOWN` | possibly, at most once | retry with the same idempotency key |
 * | `DIVERGED` | n/a | replay mismatch, or divergence with `onDivergence: 'stop'`; see message |
 * | `VERSION_MISSING` | n/a | deploy the version, command or migration fix named in the message |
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
    brandClass(this, 'ReplicaError')
  }

  override readonly name = 'ReplicaError'
  readonly code: ReplicaErrorCode

  constructor(code: ReplicaErrorCode, message: string, options?: ErrorOptions) {
    super(message, options)
    this.code = code
  }
}
