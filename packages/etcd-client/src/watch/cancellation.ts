/** Converts a watch response's cancel reason to an error. */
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

/**
 * The cancel reason from etcd's gRPC proxy when it cannot reach a member to authorize the watch.
 */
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
