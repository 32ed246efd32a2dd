import { ClientError, Code, etcdClient } from '@coracle/etcd-client'
import type { Access } from '../access.ts'
import { connect } from './cluster.ts'
import { coracleTarget, migrationStateOf } from './coracle-target.ts'
import { etcdTarget } from './etcd-target.ts'
import type { Target } from './target.ts'

/** Uses coracle.Migration unless an endpoint lacks it: a member of an earlier release would skip its commands. */
export async function connectTarget(access: Access): Promise<Target> {
  const cluster = await connect(access)
  const lacking = await Promise.all(access.endpoints.map((endpoint) => lacksService(access, endpoint)))
  return lacking.includes(true) ? etcdTarget(cluster) : coracleTarget(cluster)
}

/** False for a member that does not answer. */
async function lacksService(access: Access, endpoint: string): Promise<boolean> {
  await using client = etcdClient({ ...access, endpoints: endpoint, waitForReady: false })
  try {
    await migrationStateOf(client)
    return false
  } catch (error) {
    if (!(error instanceof ClientError)) throw error
    return error.code === Code.UNIMPLEMENTED
  }
}
