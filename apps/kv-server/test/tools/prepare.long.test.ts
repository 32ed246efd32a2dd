/** Runs `coracle prepare` with a member's own flags, as the Helm chart does. */
import { rm, stat, truncate, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Child } from '@coracle/tooling-processes'
import { until } from '@coracle/tooling-test-support'
import { expect, test } from 'vitest'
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
  second.start()
  await expectExit(prepare(first, snapshot, '--bump-revision=100'), 0, 'restored the snapshot')
  await Promise.all([first.restart(), second.ready()])
  expect((await first.client.status()).revision).toBe(SNAPSHOT_REVISION + 100)
  await until('the learner is promoted', () => second.client.put('new', 'value').catch(() => null))
  await expectAllHold(cluster.members, 'new', WRITTEN)

  await Promise.all([first.kill(), second.kill()])
  await expectExit(prepare(first, snapshot), 0, 'already has data')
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
  await Promise.all([survivor.restart(), lost.restart()])
  await survivor.client.put('new', 'value')
  await expectExit(force(), 1, 'not prepared')
  await Promise.all([survivor.kill(), lost.kill()])
  await expectExit(force(), 0, 'one-member cluster')
  await expectExit(force(), 0, 'one-member cluster')
  await survivor.restart()
  await expectAllHold([survivor], 'new', WRITTEN)
})
