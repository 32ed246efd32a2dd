/** Converts errors to the format that the UI expects. */
import type { Failure } from '@coracle/console/api'
import { ClientError, Code } from '@coracle/etcd-client'

export class ConsoleError extends Error implements Failure {
  override readonly name = 'ConsoleError'
  readonly reason: Failure['reason']

  constructor(reason: Failure['reason'], message: string) {
    super(message)
    this.reason = reason
  }
}

export const HTTP_STATUS: Readonly<Record<Failure['reason'], number>> = {
  invalid: 400,
  // Use 403 instead of 401. On a 401, a browser discards the HTTP credentials that it uses for a
  // reverse proxy.
  unauthenticated: 403,
  denied: 403,
  refused: 403,
  conflict: 409,
  unsupported: 501,
  unavailable: 503,
}

export function toFailure(error: unknown): Failure {
  const reason = classifyError(error)
  if (reason === 'denied' && error instanceof ClientError)
    return { reason, message: 'The request was rejected, because your roles do not permit it.' }
  return { reason, message: error instanceof Error ? error.message : String(error) }
}

/**
 * A `catch` handler that returns null for unimplemented RPCs, such as coracle.Inspection on etcd.
 */
export function nullIfUnsupported(error: unknown): null {
  if (classifyError(error) !== 'unsupported') throw error
  return null
}

/**
 * Matches errors that require the user to sign in. The message is matched because etcd's status
 * codes for these errors vary.
 */
const NEEDS_LOGIN = /user name is empty|invalid auth token|revision .* is old/

function classifyError(error: unknown): Failure['reason'] {
  if (error instanceof ConsoleError) return error.reason
  if (!(error instanceof ClientError)) return 'invalid'
  if (NEEDS_LOGIN.test(error.message)) return 'unauthenticated'
  if (error.message.endsWith('permission denied')) return 'denied'
  if (error.code === Code.UNIMPLEMENTED) return 'unsupported'
  const isLost = error.code === Code.UNAVAILABLE || error.code === Code.DEADLINE_EXCEEDED
  return isLost || error.outcome === 'unknown' ? 'unavailable' : 'invalid'
}
