/** Data of every release opens in this version. */
import { spawnSync } from 'node:child_process'
import { readdirSync } from 'node:fs'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { levelStorage } from '@coracle/storage-level'
import { freePorts } from '@coracle/tooling-test-support'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { flagsOf, planCluster, type ClusterPlan } from '../src/processes/index.ts'
import { builtProgram, TestMember } from './members.ts'
import { pack, readArchive, unpack, writeArchive } from './released/archive.ts'
import { backupOf, inventory, writeContents } from './released/contents.ts'

const ARCHIVES = fileURLToPath(new URL('released/', import.meta.url))
const releases = readdirSync(ARCHIVES)
  .filter((name) => name.endsWith('.json.gz'))
  .map((name) => name.slice(0, -'.json.gz'.length))

let directory: string
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'coracle-test-'))
})
afterEach(() => rm(directory, { recursive: true, force: true }))

/** A one-member cluster with its data in `infra1`. */
async function planOne(): Promise<ClusterPlan> {
  const [client = 0, peer = 0] = await freePorts(2)
  // A few writes are enough for snapshots with a log behind them.
  const flags = ['--snapshot-count=40', '--snapshot-catchup-entries=10', '--bcrypt-cost=4']
  return planCluster({ directory, clientPorts: [client], peerPorts: [peer], flags })
}

async function start(plan: ClusterPlan): Promise<TestMember> {
  const member = new TestMember(plan, plan.members[0]!)
  await member.process.ready
  return member
}

async function stop({ process }: TestMember): Promise<void> {
  process.kill('SIGTERM')
  expect(await process.exited).toMatchObject({ code: 0 })
}

test('this version writes data for the tests of later versions', async () => {
  await using member = await start(await planOne())
  await writeContents(member.address)
  const lines = await inventory(member.address)
  await writeFile(join(directory, 'backup.db'), await backupOf(member.address))
  await stop(member)
  const archive = { inventory: lines, files: await pack(directory) }
  // `pnpm promise` has it kept.
  const { CORACLE_PROMISE: version } = process.env
  const file = version === undefined ? join(directory, 'unreleased') : join(ARCHIVES, version)
  await writeArchive(`${file}.json.gz`, archive)
  expect(await readArchive(`${file}.json.gz`)).toEqual(archive)
})

describe.each(releases)('what %s has written', (release) => {
  const archive = readArchive(join(ARCHIVES, `${release}.json.gz`))

  test('opens with all its data, and accepts writes', async () => {
    await unpack(await archive, directory)
    const plan = await planOne()
    await using member = await start(plan)
    expect(await inventory(member.address)).toEqual((await archive).inventory)
    await stop(member)
    await member.restart()
    expect(await inventory(member.address)).toEqual((await archive).inventory)
  })

  test('is restored from the backup', async () => {
    await unpack(await archive, directory)
    await rm(join(directory, 'infra1'), { recursive: true })
    const plan = await planOne()
    const wanted = /^--(name|data-dir|initial-cluster|initial-advertise-peer-urls)=/
    const flags = flagsOf(plan, plan.members[0]!).filter((flag) => wanted.test(flag))
    const backup = join(directory, 'backup.db')
    const args = [builtProgram('main'), 'snapshot', 'restore', backup, ...flags]
    expect(spawnSync(process.execPath, args, { encoding: 'utf8' })).toMatchObject({ status: 0 })
    await using member = await start(plan)
    expect(await inventory(member.address)).toEqual((await archive).inventory)
  })
})

test('storage-level reads the log, the snapshot and the hard state of b8cb77c', async () => {
  await unpack(await readArchive(join(ARCHIVES, 'b8cb77c.json.gz')), directory)
  await using storage = levelStorage({ location: join(directory, 'infra1/raft') })
  const { hardState, snapshot, compacted, lastIndex } = await storage.load()
  expect(hardState.term).toBeGreaterThan(0)
  expect(snapshot?.position.index).toBeGreaterThan(40)
  expect(lastIndex).toBeGreaterThan(compacted.index)
  const entries = await storage.entries(compacted.index + 1, lastIndex + 1, { maxBytes: 1e6 })
  expect(entries).toHaveLength(lastIndex - compacted.index)
})
