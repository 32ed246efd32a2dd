/** The scripted mode. It fails unless every member ends up with every acknowledged write. */
import { deepStrictEqual } from 'node:assert'
import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { INITIAL_MEMBERS, isDurable, type LocalCluster } from '@coracle/demo-kit'
import { restoreCluster } from './restore.ts'

/** Enough writes to trigger two snapshots, forcing a lagging member to catch up from a snapshot. */
const WRITES = 120

export async function runScripted(cluster: LocalCluster): Promise<void> {
  const initial = await cluster.retry(() => cluster.request('n1', 'GET /kv'))
  const acknowledged = JSON.parse(initial) as Record<string, string>
  const put = async (id: string, key: string, value: string): Promise<void> => {
    await cluster.retry(() => cluster.request(id, `PUT /kv/${key}`, value))
    acknowledged[key] = value
  }
  const verify = async (): Promise<void> => {
    const ids = [...cluster.processes.keys()].sort()
    for (const id of ids) {
      const stored = await cluster.retry(() => cluster.request(id, 'GET /kv'))
      deepStrictEqual(JSON.parse(stored), acknowledged)
    }
    console.log(
      `  ${ids.join(', ')} have every acknowledged write (${Object.keys(acknowledged).length})`,
    )
  }

  const { id: leader } = await cluster.findLeader()
  const [follower = ''] = INITIAL_MEMBERS.filter((id) => id !== leader)
  console.log(`\n1. Write through the follower ${follower}`)
  await put(follower, 'greeting', 'hello')
  await verify()

  console.log(`\n2. Crash the leader ${leader} with SIGKILL, and write ${WRITES} more keys`)
  await cluster.kill(leader)
  for (let count = 1; count <= WRITES; count++) await put(follower, `key-${count}`, `${count}`)
  await verify()

  if (isDurable(cluster.flags.storage)) {
    console.log(`\n3. Restart ${leader}, which catches up from a snapshot`)
    await cluster.start(leader)
  } else {
    console.log(
      `\n3. Replace ${leader}, whose storage is lost, with n5, which catches up from a snapshot`,
    )
    await removeMember(cluster, leader)
    await addMember(cluster, 'n5')
  }
  await verify()

  console.log('\n4. Add n4 as a learner, and promote it when it has caught up')
  await addMember(cluster, 'n4')
  await verify()

  console.log(`\n5. Remove ${follower}, and write through n4`)
  await removeMember(cluster, follower)
  await put('n4', 'farewell', 'goodbye')
  await verify()

  console.log('\n6. Take a backup, destroy the cluster, and restore it onto three empty members')
  const backup = join(cluster.directory, 'kv.backup')
  await cluster.retry(() => download(`${cluster.url('n4')}/backup`, backup))
  for (const id of [...INITIAL_MEMBERS, 'n4', 'n5']) {
    await cluster.kill(id)
    await rm(join(cluster.directory, id), { recursive: true, force: true })
  }
  await restoreCluster(cluster, backup)
  await verify()

  console.log('\nNo acknowledged write was lost.')
}

async function download(url: string, path: string): Promise<void> {
  const response = await fetch(url)
  if (!response.ok || response.body === null)
    throw new Error(`${url} failed: ${await response.text()}`)
  await writeFile(path, response.body)
}

async function addMember(cluster: LocalCluster, id: string): Promise<void> {
  await cluster.addMember(id)
  await printVoters(cluster)
}

async function removeMember(cluster: LocalCluster, id: string): Promise<void> {
  await cluster.removeMember(id)
  await printVoters(cluster)
}

async function printVoters(cluster: LocalCluster): Promise<void> {
  console.log(`  the voters are ${(await cluster.findLeader()).voters.join(', ')}`)
}
