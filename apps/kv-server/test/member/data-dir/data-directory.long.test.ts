/** Tests data directories with unrelated files or loose permissions. */
import { chmod, lstat, mkdir, readdir, rename, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { flagsOf, planMember } from '@coracle/tooling-processes'
import { until } from '@coracle/tooling-test-support'
import { expect, test } from 'vitest'
import { resolveConfig } from '../../../src/member/config/config.ts'
import { parseCommandLine } from '../../../src/member/flags/parse.ts'
import { startFirst } from '../../../src/member/start/first-start.ts'
import { adminOf } from '../../support/admin.ts'
import { listTexts } from '../../support/direct-client.ts'
import { createCluster, startCluster, type TestCluster, TestMember } from '../../support/members.ts'
import { startupContext } from '../../support/startup.ts'

/** Creates a single-member cluster for the test to start with its own flags. */
async function prepared(): Promise<{ cluster: TestCluster; member: TestMember }> {
  const cluster = await createCluster({ size: 1 })
  const [member] = cluster.members as [TestMember]
  await member.kill()
  return { cluster, member }
}

/** Lists the directory entries that other users can access. */
async function openTo(path: string): Promise<readonly string[]> {
  const open: string[] = []
  for (const name of await readdir(path)) {
    const found = await lstat(join(path, name))
    if (found.mode & 0o007) open.push(name)
  }
  return open
}

test('restricts Raft log permissions even if the data directory is world-readable', async () => {
  const { cluster, member } = await prepared()
  await using _ = cluster
  const dataDir = join(cluster.directory, 'open')
  await mkdir(dataDir)
  await chmod(dataDir, 0o755)
  const flags = [`--data-dir=${dataDir}`, '--peer-auto-tls']
  await member.restart({ flags })
  expect(await openTo(dataDir)).toEqual([])
  await member.logged(({ msg }) => msg === 'the data directory is accessible to other users')
  await member.kill()
  // Simulate the permissions set by earlier versions.
  await chmod(join(dataDir, 'raft'), 0o755)
  await member.restart({ flags })
  expect(await openTo(dataDir)).toEqual([])
})

test('tolerates small files left in the data directory by container scripts', async () => {
  const { cluster, member } = await prepared()
  await using _ = cluster
  const dataDir = join(cluster.directory, 'noted')
  await mkdir(dataDir)
  await writeFile(join(dataDir, 'member_id'), '8e9e05c52164694d\n')
  const flags = [`--data-dir=${dataDir}`]
  await member.restart({ flags })
  await member.logged(({ msg }) => msg === 'found other files in the data directory')
  await member.kill()
  await mkdir(join(dataDir, 'backup'))
  await member.restart({ flags })
})

test('supports symlinked data directories and arbitrary directory names', async () => {
  const { cluster, member } = await prepared()
  await using _ = cluster
  const dataDir = join(cluster.directory, "Müllers Daten 数据 'alt'")
  const flags = [`--data-dir=${dataDir}`]
  await member.restart({ flags })
  await member.client.put('a', 'b')
  await member.kill()
  const moved = join(cluster.directory, 'moved')
  await rename(dataDir, moved)
  await symlink(moved, dataDir)
  await member.restart({ flags })
  expect((await listTexts(member.client, 'a')).get('a')).toBe('b')
})

test('a joining member can restart before it receives the cluster configuration', async () => {
  await using cluster = await startCluster({ size: 1 })
  const [initialMember] = cluster.members as [TestMember]
  const plan = await planMember(cluster.directory, { name: 'joined' })
  using admin = adminOf(initialMember.address)
  await admin.add(`http://127.0.0.1:${plan.peerPort}`, { isLearner: true })
  const both = { members: [initialMember.plan, plan], flags: ['--initial-cluster-state=existing'] }
  const line = parseCommandLine(flagsOf(both, plan), {})
  if (line.type !== 'run') throw new Error(line.type)
  // Simulate a crash after the data directory is initialized but before the Raft node starts.
  await mkdir(plan.dataDir)
  await startFirst(resolveConfig(line.settings), startupContext())
  await using member = new TestMember(both, plan)
  await initialMember.client.put('a', 'b')
  await until('it has what the others have', async () => {
    const found = await listTexts(member.client, 'a', { serializable: true }).catch(() => null)
    return found?.get('a') === 'b' ? true : null
  })
})
