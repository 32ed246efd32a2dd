/** Converts errors to the format that the UI expects. */
import type { Failure } from '@coracle/console/api'
import { ClientError, Code } from '@coracle/etcd-client'
import * as errors from '@coracle/etcd-protocol/errors'

export class ConsoleError extends Error implements Failure {
  override readonly name = 'ConsoleError'
  readonly reason: Failure['reason']
  readonly outcome: Failure['outcome']

  constructor(
    reason: Failure['reason'],
    message: string,
    outcome: Failure['outcome'] = 'not-applied',
  ) {
    super(message)
    this.reason = reason
    this.outcome = outcome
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

/**
 * Matches errors that require the user to sign in. The message is matched because etcd's status
 * codes for these errors vary.
 */
const NEEDS_LOGIN = /user name is empty|invalid auth token|revision .* is old/

export const TOO_LARGE = 'The request is too large. The limit is set by --max-request-bytes.'

/** Explanations for the cluster's errors, by a part of the message that all etcd versions share. */
const EXPLANATIONS: readonly (readonly [RegExp, string])[] = [
  [/permission denied$/, 'The request was rejected, because your roles do not permit it.'],
  [NEEDS_LOGIN, 'You were not signed in, or your session had expired.'],
  [/authentication failed|password length exceeds/, 'The user name or password is incorrect.'],
  [/authentication is not enabled/, 'Authentication has been disabled. Reload the page.'],
  [/request is too large|message larger than max/, TOO_LARGE],
  [
    /revision has been compacted/,
    'This revision was compacted, so its data is no longer available.',
  ],
  [/is a future revision/, 'This revision does not exist yet.'],
  [/key is not provided/, 'The key must not be empty.'],
  [/database space exceeded/, 'The database is full. See the Cluster view for recovery steps.'],
  [/corrupt cluster/, 'A CORRUPT alarm blocks this request. See the Cluster view.'],
  [/not supported for learner/, 'This member is a learner. Open the console on a voting member.'],
  [/bad leader transferee/, 'Only a voting member can become the leader.'],
  [/too many requests/, 'The cluster is overloaded. Try again shortly.'],
  [/: no leader$/, 'This member has no leader. See the Cluster view.'],
]

export function toFailure(error: unknown): Failure {
  const isKnown = error instanceof ConsoleError || error instanceof ClientError
  return {
    reason: classifyError(error),
    message: describe(error),
    outcome: isKnown ? error.outcome : 'unknown',
  }
}

function describe(error: unknown): string {
  const message = error instanceof Error ? error.message : String(error)
  if (!(error instanceof ClientError)) return toSentence(message)
  const [, explanation] = EXPLANATIONS.find(([pattern]) => pattern.test(message)) ?? []
  return explanation ?? toSentence(message.replaceAll(/etcdserver: (?:mvcc: )?/g, ''))
}

/** Capitalizes only a plain word, because a message can begin with a name such as `users.byEmail`. */
function toSentence(message: string): string {
  return message.replace(/^[a-z](?=[a-z]* )/, (first) => first.toUpperCase()).replace(/\.?$/, '.')
}

/**
 * A `catch` handler that returns null for unimplemented RPCs, such as coracle.Inspection on etcd.
 */
export function nullIfUnsupported(error: unknown): null {
  if (classifyError(error) !== 'unsupported') throw error
  return null
}

function classifyError(error: unknown): Failure['reason'] {
  if (error instanceof ConsoleError) return error.reason
  if (!(error instanceof ClientError)) return 'invalid'
  if (NEEDS_LOGIN.test(error.message)) return 'unauthenticated'
  if (error.message.endsWith('permission denied')) return 'denied'
  if (error.code === Code.UNIMPLEMENTED) return 'unsupported'
  if (error.message === errors.tooManyRequests.message) return 'unavailable'
  const isLost = error.code === Code.UNAVAILABLE || error.code === Code.DEADLINE_EXCEEDED
  return isLost || error.outcome === 'unknown' ? 'unavailable' : 'invalid'
}
