/**
 * What the freeze does to etcd before 3.6. There, each alarm that is raised or cleared replaces the whole chain of
 * appliers: the one that checks permissions, and the one of another alarm. A restart builds the chain correctly.
 */
import type { Cluster } from './cluster.ts'

/** What the operator must know before and after the switch; null for a source that is not affected. */
export async function fetchFreezeWarning({ client }: Cluster): Promise<string | null> {
  const { version } = await client.status()
  if (!/^3\.[0-5]\./.test(version)) return null
  return `warning: the old cluster is etcd ${version}, which has two gaps while the alarm of the switch stands.
- It does not check who changes users, roles and authentication. Stop its members soon after the switch, or restart them one by one, which restores the checks.
- A NOSPACE alarm that is raised or cleared there lets writes through, and they would be lost. Before the switch, bring it well below its quota and clear that alarm. If one appears later, leave it, and stop or restart the members.`
}
