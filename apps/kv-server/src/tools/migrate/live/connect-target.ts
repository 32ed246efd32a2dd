import { nullIf } from '@coracle/backup/follow'
import { ClientError, Code, etcdClient } from '@coracle/etcd-client'
import type { Access } from '../operator/access.ts'
import { connect } from './cluster.ts'
import { coracleTarget, fetchMigrationState } from './coracle-target.ts'
import { etcdTarget } from './etcd-target.ts'
import type { Target } from './target.ts'

/**
 * Connects to the target cluster. Falls back to the etcd API if any member lacks the
 * coracle.Migration service, because that member would skip the migration's log entries.
 */
export async function connectTarget(access: Access): Promise<Target> {
  const cluster = await connect(access)
  // Check every member, because log entries are also replicated to members not listed in --to.
  const endpoints = new Set([...access.endpoints, ...(cluster.size > 1 ? cluster.urls : [])])
  const lacking = await Promise.all(
    Array.from(endpoints, (endpoint) => lacksService(access, endpoint, cluster.id)),
  )
  return lacking.includes(true) ? etcdTarget(cluster) : coracleTarget(cluster)
}

/**
 * Whether the member is known to lack the coracle.Migration service. Returns false if the endpoint
 * is unreachable, or if an advertised URL leads to a different cluster.
 */
async function lacksService(access: Access, endpoint: string, clusterId: bigint): Promise<boolean> {
  await using client = etcdClient({ ...access, endpoints: endpoint, waitForReady: false })
  try {
    if ((await fetchMigrationState(client).catch(nullIf(Code.UNIMPLEMENTED))) !== null) return false
    return access.endpoints.includes(endpoint) || (await client.status()).clusterId === clusterId
  } catch (error) {
    if (!(error instanceof ClientError)) throw error
    return false
  }
}
