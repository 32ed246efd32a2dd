/** The scripted mode. It fails unless all members end up with the same database. */
import { strictEqual } from 'node:assert'
import { INITIAL_MEMBERS, isDurable, type LocalCluster } from '@coracle/demo-kit'

/** Enough writes to compact the log twice, so that a lagging member needs a snapshot. */
const WRITES = 120

export async function runScripted(cluster: LocalCluster): Promise<void> {
  console.log('\n1. Compare the imported databases')
  await compare(cluster)

  const { id: leader } = await cluster.findLeader()
  const [follower = ''] = INITIAL_MEMBERS.filter((id) => id !== leader)
  const send = (route: string, sql: string, params = {}): Promise<string> =>
    cluster.retry(() => cluster.request(follower, route, JSON.stringify({ sql, params })))
  console.log(`\n2. Crash the leader ${leader} with SIGKILL, and insert ${WRITES} random rows`)
  await cluster.kill(leader)
  // A request that fails may still have taken effect, so each statement is safe to retry.
  await send('POST /execute', 'CREATE TABLE IF NOT EXISTS demo_rolls (n PRIMARY KEY, roll, at)')
  const insert = 'INSERT OR IGNORE INTO demo_rolls VALUES (:n, random(), CURRENT_TIMESTAMP)'
  for (let n = 1; n <= WRITES; n++) await send('POST /execute', insert, { n })
  await compare(cluster)

  if (isDurable(cluster.flags.storage)) {
    console.log(`\n3. Restart ${leader}, which catches up from a snapshot`)
    await cluster.start(leader)
  } else {
    console.log(`\n3. Remove ${leader}, whose storage is lost`)
    await cluster.removeMember(leader)
  }
  await compare(cluster)

  console.log('\n4. Add n4, which receives the database as a snapshot')
  await cluster.addMember('n4')
  await compare(cluster)

  const counted = await send('POST /query', 'SELECT count(*) AS count FROM demo_rolls')
  strictEqual(counted.trim(), `[{"count":${WRITES}}]`)
  console.log('\nNo acknowledged write was lost.')
}

async function compare(cluster: LocalCluster): Promise<void> {
  const ids = [...cluster.processes.keys()].sort()
  const digests = new Set<string>()
  for (const id of ids) digests.add(await cluster.retry(() => cluster.request(id, 'GET /digest')))
  strictEqual(digests.size, 1, 'the databases differ')
  console.log(`  ${ids.join(', ')} have the same schema and rows`)
}
