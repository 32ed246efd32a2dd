/** Formats command errors with the cause, whether the request took effect, and a suggested fix. */
import { ClientError, Code } from '@coracle/etcd-client'
import { type EtcdError, noLeader, userEmpty } from '@coracle/etcd-protocol/errors'
import { invocation } from '../base/terminal/invocation.ts'

export const USER_REQUIRED = 'The cluster requires --user.'

export function describeFailure(error: unknown): string {
  const message = error instanceof Error ? error.message : String(error)
  const advice = error instanceof ClientError ? adviceFor(error) : null
  return advice === null ? message : `${message}\n${advice}`
}

/** Matches an etcd error by message, because status codes vary between etcd versions. */
export function isEtcdError(error: unknown, expected: EtcdError): boolean {
  return error instanceof ClientError && error.message === expected.message
}

/** Returns a `catch` handler that ignores the given error and rethrows all others. */
export function ignoring(expected: EtcdError): (error: unknown) => void {
  return (error) => {
    if (!isEtcdError(error, expected)) throw error
  }
}

function adviceFor({
  code,
  message,
  outcome,
  endpoint,
  compactRevision,
  connectErrors = [],
}: ClientError): string | null {
  if (outcome === 'unknown')
    return 'The request may have been applied, or may still be: retry it only if it is idempotent.'
  if (compactRevision !== undefined) return `The oldest available revision is ${compactRevision}.`
  if (message === userEmpty.message) return USER_REQUIRED
  if (message === noLeader.message)
    return `Nothing was changed. \`${invocation()} status\` shows which members are missing. A login also needs a quorum; without one, stop a member and run \`${invocation()} inspect\` on its data directory.`
  if (endpoint !== undefined || (code !== Code.UNAVAILABLE && code !== Code.DEADLINE_EXCEEDED))
    return null
  const codes = new Set(connectErrors.map((each) => each.code))
  // Node and OpenSSL have too many codes for TLS errors to list.
  if (codes.has('CLOSED_IN_HANDSHAKE') || /certificate|\b(?:TLS|SSL)\b/i.test(message))
    return 'Nothing was changed. Check the scheme of --endpoints, and --cacert, --cert and --key.'
  if (code === Code.DEADLINE_EXCEEDED || codes.has('NO_RESPONSE'))
    return `Nothing was changed. The member may be starting without a quorum: check it with \`${invocation()} status\`.`
  return `Nothing was changed. Name running members with --endpoints or ETCDCTL_ENDPOINTS, or start a local cluster:\n  ${invocation()} cluster`
}
