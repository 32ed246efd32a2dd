/** Recognizes a starting member, which holds most requests until they time out. */
import { ClientError, type EtcdClient } from '@coracle/etcd-client'
import { HealthCheckResponse_ServingStatus as Status } from '@coracle/etcd-protocol/wire'

/** Follows a subject, such as "This member". */
export const IS_STARTING = 'is starting, and serves no clients until it has caught up with a leader'

const TIMEOUT_MS = 2_000

/** Needs neither a quorum nor credentials. Resolves with false if the member does not respond. */
export async function isStarting(etcd: EtcdClient): Promise<boolean> {
  try {
    const { status } = await etcd.raw.call(
      'grpc.health.v1.Health/Check',
      // Name a service that etcd lacks, because etcd can report NOT_SERVING while it defragments.
      { service: 'coracle.Inspection' },
      { timeoutMs: TIMEOUT_MS, waitForReady: false },
    )
    return status === Status.NOT_SERVING
  } catch (error) {
    if (!(error instanceof ClientError)) throw error
    return false
  }
}
