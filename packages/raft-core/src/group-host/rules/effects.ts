import { RaftError } from '../../errors.ts'

/** Creates the error for a call that a stopped host does not accept. */
export function newCallError({ message, cause }: RaftError): RaftError {
  const details = { ...(cause !== undefined && { cause }), reason: 'no-effect' } as const
  return new RaftError('STOPPED', `${message}, so the call had no effect`, details)
}

/** Creates the error for a call that has taken effect, whose code must not deny that. */
export function effectError(effect: string, cause: unknown): RaftError {
  if (cause instanceof RaftError && cause.code === 'STOPPED')
    return cause.reason === 'no-effect'
      ? new RaftError('STOPPED', `${effect}, but the node then stopped`, { cause })
      : cause
  const why = cause instanceof Error ? cause.message : String(cause)
  return new RaftError('OUTCOME_UNKNOWN', `${effect}, but the call then failed: ${why}`, { cause })
}

/** Awaits the rest of a call that has taken effect. */
export function afterEffect<Value>(effect: string, rest: Promise<Value>): Promise<Value> {
  return rest.catch((cause: unknown) => Promise.reject(effectError(effect, cause)))
}
