/** Tests that the current version can open data written by every previous release. */
import { execFile, spawnSync } from 'node:child_process'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { startServer } from '@coracle/etcd-api'
import { etcdClient } from '@coracle/etcd-client'
import { levelStorage } from '@coracle/storage-level'
import { type ClusterPlan, flagsOf, planCluster } from '@coracle/tooling-processes'
import { ReleasedData } from '@coracle/tooling-test-support'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { builtProgram, TestMember } from './support/members.ts'
import { backupOf, inventory, writeContents } from './released/contents.ts'

const ofMembers = new ReleasedData(join(import.meta.dirname, 'released'))
const ofMoves = new ReleasedData(join(import.meta.dirname, 'released/moves'))

let directory: string
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'coracle-test-'))
})
afterEach(() => rm(directory, { recursive: true, force: true }))

/** Configures a single-member cluster with the data directory `infra1`. */
function planOne(): Promise<ClusterPlan> {
  // Use low thresholds, so that a few writes produce a snapshot followed by log entries.
  const flags = ['--snapshot-count=40', '--snapshot-catchup-entries=10', '--bcrypt-cost=4']
  return planCluster(directory, { size: 1, flags })
}

async function start(plan: ClusterPlan): Promise<TestMember> {
  const member = new TestMember(plan, plan.members[0]!)
  await member.ready()
  return member
}

async function stop(member: TestMember): Promise<void> {
  expect(await member.stop()).toMatchObject({ code: 0 })
}

test('generates compatibility fixtures for future versions', async () => {
  await using member = await start(await planOne())
  await writeContents(member.address)
  const lines = await inventory(member.address)
  expect(lines).toContain('user guest: ["reader"]')
  await writeFile(join(directory, 'backup.db'), await backupOf(member.address))
  await stop(member)
  await ofMembers.maybeRecord(directory, lines)
})

describe.each(ofMembers.releases())('data written by %s', (release) => {
  test('can be opened without data loss', async () => {
    const written = await ofMembers.unpack(release, { into: directory })
    const plan = await planOne()
    await using member = await start(plan)
    expect(await inventory(member.address)).toEqual(written)
    await stop(member)
    await member.restart()
    expect(await inventory(member.address)).toEqual(written)
  })

  test('can be restored from a snapshot file', async () => {
    const written = await ofMembers.unpack(release, { into: directory })
    await rm(join(directory, 'infra1'), { recursive: true })
    const plan = await planOne()
    const wanted = /^--(name|data-dir|initial-cluster|initial-advertise-peer-urls)=/
    const flags = flagsOf(plan, plan.members[0]!).filter((flag) => wanted.test(flag))
    const backup = join(directory, 'backup.db')
    const args = [
      builtProgram('main'),
      'snapshot',
      'restore',
      backup,
      '--bump-revision=0',
      ...flags,
    ]
    expect(spawnSync(process.execPath, args, { encoding: 'utf8' })).toMatchObject({ status: 0 })
    await using member = await start(plan)
    expect(await inventory(member.address)).toEqual(written)
  })
})

describe('upgrading during an unfinished migration', () => {
  const migrate = (...args: string[]) =>
    promisify(execFile)(process.execPath, [builtProgram('main'), 'migrate', ...args])

  async function inventoryOfMove({ address }: TestMember): Promise<string[]> {
    await using client = etcdClient({ endpoints: address, timeoutMs: 30_000 })
    const { pairs } = await client.range({ prefix: '' })
    expect((await client.status()).errors).toEqual([expect.stringContaining('--finish')])
    return pairs.map(
      (pair) => `${pair.keyText}=${pair.text} at ${pair.modRevision}, lease ${pair.lease}`,
    )
  }

  test('generates a compatibility fixture for future versions', async () => {
    await using old = await startServer({ listen: ['127.0.0.1:0'] })
    const from = `--from=${old.addresses[0]}`
    for (const key of ['copied', 'deleted']) await old.client.put(key, '1')
    await migrate(from, `--data-dir=${join(directory, 'infra1')}`, '--follow')
    await using member = await start(await planOne())
    await old.client.put('replayed', '2', { lease: await old.client.leases.grant(600) })
    await old.client.delete('deleted')
    await migrate(from, `--to=${member.address}`, '--switch')
    const lines = await inventoryOfMove(member)
    expect(lines).toHaveLength(2)
    // Kill the member, so that the next start replays the migration from the log.
    await member.kill()
    await ofMoves.maybeRecord(directory, lines)
  })

  test.each(ofMoves.releases())(
    'preserves the migration state written by release %s',
    async (release) => {
      const written = await ofMoves.unpack(release, { into: directory })
      await using member = await start(await planOne())
      expect(await inventoryOfMove(member)).toEqual(written)
    },
  )
})

test('the LevelDB storage reads the log, snapshot and hard state written by commit b8cb77c', async () => {
  await ofMembers.unpack('b8cb77c', { into: directory })
  await using storage = levelStorage({ location: join(directory, 'infra1/raft') })
  const { hardState, snapshot, compacted, lastIndex } = await storage.load()
  expect(hardState.term).toBeGreaterThan(0)
  expect(snapshot?.position.index).toBeGreaterThan(40)
  expect(lastIndex).toBeGreaterThan(compacted.index)
  const entries = await storage.entries(compacted.index + 1, lastIndex + 1, { maxBytes: 1e6 })
  expect(entries).toHaveLength(lastIndex - compacted.index)
})
