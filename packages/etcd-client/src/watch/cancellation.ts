/** Why a member canceled a watch. It says so in a response, and not with a status. */
import { Code, toSafeInteger } from '@coracle/etcd-protocol'
import * as errors from '@coracle/etcd-protocol/errors'
import type { WatchResponse } from '@coracle/etcd-protocol/wire'
import { ClientError } from '../call/client-error.ts'

const KNOWN = [
  errors.permissionDenied,
  errors.invalidAuthToken,
  errors.authOldRevision,
  errors.userEmpty,
  errors.noLeader,
  errors.compacted,
  errors.stopped,
  errors.canceled,
]

/** How etcd's gRPC proxy says that it could not ask a member for the watch's permission. */
const UNREACHABLE = /^rpc error: code = (?:Unavailable|Canceled) /

export function cancellationOf(response: WatchResponse, endpoint: string): ClientError {
  const compactRevision = toSafeInteger(response.compact_revision)
  if (compactRevision > 0) return new ClientError(errors.compacted, { endpoint, compactRevision })
  const message = response.cancel_reason || 'etcdserver: watch canceled'
  const known = KNOWN.find((error) => message.endsWith(error.message))
  const cause = new errors.EtcdError(Code.CANCELLED, message)
  const code = UNREACHABLE.test(message) ? Code.UNAVAILABLE : Code.INVALID_ARGUMENT
  return new ClientError(known ?? { code, message }, { endpoint, cause })
}
