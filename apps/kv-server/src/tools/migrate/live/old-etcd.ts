/**
 * Warns about a bug in etcd before 3.6: after an alarm is raised or cleared, etcd skips some
 * permission checks and ignores other alarms until it is restarted. The cutover triggers this
 * bug, because it uses an alarm to block writes.
 */
import type { Cluster } from './cluster.ts'

/** Returns a warning for the operator, or null if the source version is unaffected. */
export async function fetchFreezeWarning({ client }: Cluster): Promise<string | null> {
  const { version } = await client.status()
  if (!/^3\.[0-5]\./.test(version)) return null
  return `warning: the old cluster is etcd ${version}, which has two known problems while the cutover alarm is active.
- It does not check who changes users, roles and authentication. Stop its members soon after the switch, or restart them one by one, which restores the checks.
- A NOSPACE alarm that is raised or cleared there lets writes through, and they would be lost. Before the switch, bring it well below its quota and clear that alarm. If one appears later, leave it, and stop or restart the members.`
}
