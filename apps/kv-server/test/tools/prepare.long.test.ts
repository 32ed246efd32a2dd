/** Runs `coracle prepare` with a member's own flags, as the Helm chart does. */
import { execFileSync } from 'node:child_process'
import { readFile, rm, stat, truncate, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { Child } from '@coracle/tooling-processes'
import { until } from '@coracle/tooling-test-support'
import { expect, test } from 'vitest'
import { recordRemoval } from '../../src/member/data-dir/identity.ts'
import { readRestored, writeRestored } from '../../src/member/data-dir/restored.ts'
import { adminOf } from '../support/admin.ts'
import {
  builtProgram,
  createCluster,
  expectAllHold,
  SHORT_TIMEOUTS,
  startCluster,
  type TestCluster,
  type TestMember,
} from '../support/members.ts'

const SNAPSHOT_REVISION = 2
const CHECKSUM_BYTES = 32
const ETCD_SNAPSHOT = join(import.meta.dirname, '../support/etcd-3.4-snapshot.db.gz')
const WRITTEN = new Map([['new', 'value']])

async function planCluster(size: number, flags: readonly string[]): Promise<TestCluster> {
  const cluster = await createCluster({ size, flags: [...SHORT_TIMEOUTS, ...flags] })
  await Promise.all(cluster.members.map((member) => member.kill()))
  for (const { plan } of cluster.members) await rm(plan.dataDir, { recursive: true, force: true })
  return cluster
}

function prepare({ flags }: TestMember, ...more: string[]): Child {
  return new Child([process.execPath, builtProgram('main'), 'prepare', ...flags, ...more])
}

async function expectExit(child: Child, code: number, message: string): Promise<void> {
  const exit = await child.exited
  expect([exit.code, child.output]).toEqual([code, expect.stringContaining(message)])
}

/** Returns the last term, last index, revision and number of keys. */
function inspect({ plan }: TestMember): number[] {
  const table = execFileSync(process.execPath, [builtProgram('main'), 'inspect', plan.dataDir])
  return [...String(table).matchAll(/ (\d+) \|/g)].map(([, cell]) => Number(cell))
}

/** Starts a member without its peers, and stops it again. */
async function waitInVain(member: TestMember): Promise<void> {
  await member.start().logged(({ text }) => text.includes('started member'))
  await member.kill()
}

async function writeSnapshot({ directory }: TestCluster): Promise<string> {
  const path = join(directory, 'snapshot.db')
  await using source = await startCluster({ size: 1 })
  const [{ client, address }] = source.members as [TestMember]
  await client.put('old', 'value')
  using admin = adminOf(address)
  await writeFile(path, await admin.snapshot())
  return `--snapshot=${path}`
}

test('a snapshot starts a new cluster, and never replaces an existing one', async () => {
  await using cluster = await planCluster(2, ['--auto-join'])
  const [first, second] = cluster.members as [TestMember, TestMember]
  const snapshot = await writeSnapshot(cluster)
  await expectExit(prepare(second, snapshot), 0, 'only the first')
  await waitInVain(first)
  second.start()
  await expectExit(prepare(first, snapshot, '--bump-revision=100'), 0, 'restored the snapshot')
  await Promise.all([first.restart(), second.ready()])
  expect((await first.client.status()).revision).toBeGreaterThan(SNAPSHOT_REVISION + 100)
  await until('the learner is promoted', () => second.client.put('new', 'value').catch(() => null))
  await expectAllHold(cluster.members, 'new', WRITTEN)

  // The running member has locked its Raft log, so this shows that the log is not opened.
  await expectExit(prepare(first, snapshot), 0, 'already has data')
  using admin = adminOf(first.address)
  const backup = await admin.snapshot()
  await Promise.all([first.kill(), second.kill()])
  const [path, other] = [
    join(cluster.directory, 'snapshot.db'),
    join(cluster.directory, 'other.db'),
  ]
  await writeFile(path, backup)
  for (const member of cluster.members)
    await expectExit(prepare(member, snapshot), 0, 'has changed since')
  await writeFile(other, backup)
  await expectExit(prepare(first, `--snapshot=${other}`), 1, 'did not start from the snapshot')
  // A backup may be in progress.
  await truncate(path, 100)
  await expectExit(prepare(first, snapshot), 0, 'has changed since')
  // A snapshot that etcd wrote is not a backup of this cluster.
  await writeFile(path, gunzipSync(await readFile(ETCD_SNAPSHOT)))
  for (const member of cluster.members)
    await expectExit(prepare(member, snapshot), 1, 'did not start from the snapshot')
  await expectExit(prepare(second, '--snapshot=mistyped.db'), 1, 'Check the path')
  await rm(path)
  await expectExit(prepare(second, snapshot), 0, 'already has data')
  await rm(first.plan.dataDir, { recursive: true })
  await expectExit(prepare(first, snapshot, '--initial-cluster-state=existing'), 0, 'is existing')
  await using waiting = prepare(first, snapshot)
  await until('the wiped member waits', () => waiting.output.includes('waiting for all') || null)
  second.start()
  await expectExit(waiting, 0, 'already exists')
  expect(readRestored(first.plan.dataDir)).toBeNull()
})

test('an interrupted restore is repeated, and needs a snapshot with a checksum', async () => {
  await using cluster = await planCluster(1, [])
  const [member] = cluster.members as [TestMember]
  const snapshot = await writeSnapshot(cluster)
  await expectExit(prepare(member, snapshot), 2, 'needs --auto-join')
  await expectExit(prepare(member, snapshot, '--auto-join'), 0, 'restored the snapshot')
  await expectExit(prepare(member, '--fence=on'), 1, 'would form a separate cluster')
  const { dataDir } = member.plan
  await writeRestored(dataDir, { ...readRestored(dataDir)!, isWhole: false })
  await expectExit(prepare(member, snapshot, '--auto-join'), 0, 'restored the snapshot')
  await rm(dataDir, { recursive: true })
  const path = join(cluster.directory, 'snapshot.db')
  await truncate(path, (await stat(path)).size - CHECKSUM_BYTES)
  await expectExit(prepare(member, snapshot, '--auto-join'), 1, 'etcdctl snapshot save')
})

test('forcing a new cluster needs a stopped member with data, and can be repeated', async () => {
  await using cluster = await planCluster(2, [])
  const [survivor, lost] = cluster.members as [TestMember, TestMember]
  const force = (): Child => prepare(survivor, '--force-new-cluster')
  await expectExit(force(), 1, 'no member has run')
  await waitInVain(survivor)
  expect(inspect(survivor).at(-1)).toBe(0)
  await expectExit(force(), 1, 'never received any data')
  await expect(survivor.restart({ flags: ['--force-new-cluster'] })).rejects.toThrow(
    'never received',
  )
  await Promise.all([survivor.restart(), lost.restart()])
  await survivor.client.put('new', 'value')
  await expectExit(force(), 1, 'not prepared')
  await Promise.all([survivor.kill(), lost.kill()])
  await expectExit(force(), 0, 'one-member cluster')
  await expectExit(force(), 0, 'one-member cluster')
  await survivor.restart()
  await expectAllHold([survivor], 'new', WRITTEN)
})

test('a snapshot is rejected if the member has data that did not come from one', async () => {
  await using cluster = await startCluster({ size: 1 })
  const [member] = cluster.members as [TestMember]
  await member.stop()
  const run = (...more: string[]): Child =>
    prepare(member, '--snapshot=any.db', '--auto-join', ...more)
  await expectExit(run(), 1, 'did not start from the snapshot')
  await expectExit(run('--initial-cluster-state=existing'), 0, 'is existing')
})

test('old members are fenced, but keep their data and can still be chosen', async () => {
  await using cluster = await startCluster({ size: 3, flags: SHORT_TIMEOUTS })
  const [stale, latest, other] = cluster.members as [TestMember, TestMember, TestMember]
  const check = (member: TestMember, { plan }: TestMember): Child =>
    prepare(member, `--survivor=${plan.name}`)
  await stale.stop()
  await latest.client.put('new', 'value')
  await Promise.all([latest.kill(), other.kill()])
  const [[, staleIndex, ...staleData], [, latestIndex, ...latestData]] = [
    inspect(stale),
    inspect(latest),
  ]
  expect([staleData, latestData]).toEqual([
    [1, 0],
    [2, 1],
  ])
  expect(latestIndex).toBeGreaterThan(staleIndex!)

  await expectExit(prepare(stale, '--force-new-cluster'), 0, 'one-member cluster')
  await expectExit(check(stale, stale), 0, '')
  await using waiting = check(latest, stale)
  await until('the old member waits', () => waiting.output.includes('waiting for the') || null)
  await stale.restart()
  await expectExit(waiting, 1, 'must not start')
  await stale.stop()
  await expect(latest.restart()).rejects.toThrow('must not start')

  await expectExit(prepare(latest, '--force-new-cluster'), 0, 'one-member cluster')
  await latest.restart()
  await expectExit(check(stale, latest), 1, 'must not start')
  await rm(other.plan.dataDir, { recursive: true })
  await expectExit(check(other, latest), 0, '')
  await other.restart({ flags: ['--auto-join'] })
  await until('the learner is promoted', () => other.client.put('new', 'value').catch(() => null))
  await other.stop()
  await expectExit(check(other, latest), 0, '')

  // The next survivor has never heard of the member that joined the previous one.
  await latest.kill()
  await expectExit(prepare(stale, '--force-new-cluster'), 0, 'one-member cluster')
  await stale.restart()
  await expectExit(check(other, stale), 1, 'must not start')
  await expect(other.restart()).rejects.toThrow('must not start')
})

test('a stopped member can be fenced and unfenced, but a removed member stays removed', async () => {
  await using cluster = await startCluster({ size: 1 })
  const [member] = cluster.members as [TestMember]
  const fence = (value: string): Child => prepare(member, `--fence=${value}`)
  await member.client.put('new', 'value')
  await expectExit(fence('yes'), 2, 'on or off')
  await expectExit(fence('on'), 1, 'not prepared')
  await member.stop()
  await expectExit(fence('on'), 0, 'fenced this member')
  await expect(member.restart()).rejects.toThrow('must not start')
  await expectExit(fence('off'), 0, 'not fenced')
  await member.restart()
  await expectAllHold([member], 'new', WRITTEN)

  await member.stop()
  await recordRemoval(member.plan)
  for (const value of ['on', 'off']) await expectExit(fence(value), 0, 'was removed')
  await rm(member.plan.dataDir, { recursive: true })
  await expectExit(fence('on'), 0, 'no member has run')
})
