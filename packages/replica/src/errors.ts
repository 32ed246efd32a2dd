/**
 * The error codes answer the caller's question after a failure: was the command applied?
 *
 * | code | applied? | what now? |
 * |---|---|---|
 * | `COMMAND_THREW` | up to the `throw` | `message` and `cause` are those of the command's error |
 * | `UNAVAILABLE` | no | no leader, a limit is reached, or the replica has stopped: retry later or elsewhere |
 * | `UPGRADE_PENDING` | no | retry when all members run the version that has the command |
 * | `KEY_REUSED` | no | the idempotency key belongs to another command or argument |
 * | `OUTCOME_UNKNOWN` | perhaps, at most once | retry with the same idempotency key |
 * | `DIVERGED` | not applicable | the state differs from the majority's: the message says how to repair it |
 * | `VERSION_MISSING` | not applicable | start code that has the version in the message |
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
  override readonly name = 'ReplicaError'
  readonly code: ReplicaErrorCode

  constructor(code: ReplicaErrorCode, message: string, options?: ErrorOptions) {
    super(message, options)
    this.code = code
  }
}
