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
]

export function cancellationOf(response: WatchResponse, endpoint: string): ClientError {
  const compactRevision = toSafeInteger(response.compact_revision)
  if (compactRevision > 0) return new ClientError(errors.compacted, { endpoint, compactRevision })
  const message = response.cancel_reason || 'etcdserver: watch canceled'
  const known = KNOWN.find((error) => message.endsWith(error.message))
  const cause = new errors.EtcdError(Code.CANCELLED, message)
  return new ClientError(known ?? { code: Code.INVALID_ARGUMENT, message }, { endpoint, cause })
}
