/** Tests snapshot save and restore, alarms and leadership transfer against member processes. */
import { spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { flagsOf, planCluster } from '@coracle/tooling-processes'
import { concurrently, isInstalled, until } from '@coracle/tooling-test-support'
import { Etcd3 } from 'etcd3'
import { ClientError, etcdClient } from '@coracle/etcd-client'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { adminOf } from '../support/admin.ts'
import { fetchMemberId } from '../support/direct-client.ts'
import { etcdctl } from '../support/etcdctl.ts'
import {
  builtProgram,
  expectAllHold,
  startCluster,
  type TestCluster,
  TestMember,
} from '../support/members.ts'

let directory: string
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'coracle-test-'))
})
afterEach(() => rm(directory, { recursive: true, force: true }))

let cluster: TestCluster
beforeAll(async () => {
  cluster = await startCluster({ flags: ['--quota-backend-bytes=4000000'] })
})
afterAll(() => cluster[Symbol.asyncDispose]())

function run(...args: string[]): { status: number | null; stdout: string; stderr: string } {
  return spawnSync(process.execPath, [builtProgram('main'), 'snapshot', ...args], {
    encoding: 'utf8',
  })
}

function member(memberIndex: number): TestMember {
  return cluster.members[memberIndex] as TestMember
}

/**
 * Waits for a member to catch up by sending it a linearizable read. Snapshots and member lists are
 * served from local state, which could otherwise be stale.
 */
async function catchUp(memberIndex: number): Promise<void> {
  await member(memberIndex).client.get('any')
}

async function savedSnapshot(): Promise<string> {
  await catchUp(1)
  using admin = adminOf(member(1).address)
  const file = join(directory, 'snapshot.db')
  await writeFile(file, await admin.snapshot())
  return file
}

describe('a snapshot', () => {
  test('can be restored to a new three-member cluster', async () => {
    const wanted = new Map<string, string>()
    await concurrently(100, 10, async (i) => {
      await member(i % 3).client.put(`kept/${i}`, `value ${i}`)
      wanted.set(`kept/${i}`, `value ${i}`)
    })
    const { revision } = await member(1).client.status()
    const file = await savedSnapshot()
    const status = JSON.parse(run('status', file, '-w', 'json').stdout) as Record<string, unknown>
    const databaseBytes = (await readFile(file)).length - 32
    expect(status).toMatchObject({ version: '3.6.0', totalSize: databaseBytes })
    expect(status['revision']).toBeGreaterThanOrEqual(revision)
    expect(run('status', file).stdout).toMatch(/^[0-9a-f]+, \d+, \d+, [\d.]+ \w+\n$/)

    const plan = await planCluster(directory, { flags: ['--initial-cluster-token=restored'] })
    const wantedFlags =
      /^--(name|data-dir|initial-cluster|initial-cluster-token|initial-advertise-peer-urls)=/
    for (const each of plan.members) {
      const flags = flagsOf(plan, each).filter((flag) => wantedFlags.test(flag))
      const answer = run('restore', file, ...flags, '--bump-revision=1000000', '--mark-compacted')
      expect(answer).toMatchObject({ status: 0 })
      expect(answer.stderr).toContain('restored snapshot')
      // A non-empty directory must not be overwritten.
      expect(run('restore', file, ...flags).stderr).toContain('not empty')
    }
    const members = plan.members.map((each) => new TestMember(plan, each))
    try {
      await Promise.all(members.map((each) => each.ready()))
      await expectAllHold(members, 'kept/', wanted)
      const [first] = members as [TestMember]
      expect((await first.client.put('kept/new', 'x')).revision).toBeGreaterThan(
        revision + 1_000_000,
      )
      // Revisions from before the restore must be marked as compacted, so that clients cannot read
      // stale data.
      using admin = adminOf(first.address)
      await expect(admin.compact(revision + 1)).rejects.toThrow('has been compacted')
      expect((await admin.members()).map(({ name }) => name).sort()).toEqual(
        plan.members.map(({ name }) => name),
      )
    } finally {
      await Promise.all(members.map((each) => each[Symbol.asyncDispose]()))
    }
  })

  test('is rejected if it is corrupted or truncated', async () => {
    const file = await savedSnapshot()
    const good = await readFile(file)
    const target = `--data-dir=${join(directory, 'target')}`
    const errorMessageOf = async (bytes: Uint8Array, ...flags: string[]): Promise<string> => {
      await writeFile(file, bytes)
      const { status, stderr } = run('restore', file, target, ...flags)
      expect(status).toBe(1)
      return stderr
    }
    const damaged = Buffer.from(good)
    // Corrupt the ID of the first page after the two meta pages.
    damaged[2 * 4_096] = 9
    const found = createHash('sha256').update(damaged.subarray(0, -32)).digest('hex')
    expect(await errorMessageOf(damaged)).toContain(`got [${found}]`)
    expect(await errorMessageOf(damaged, '--skip-hash-check')).toContain(
      'is corrupted: page 2 has id 9 in its header, at byte 8192',
    )
    expect(await errorMessageOf(good.subarray(0, -32))).toContain(
      'snapshot missing hash but --skip-hash-check=false',
    )
    expect(await errorMessageOf(good.subarray(0, 9_000), '--skip-hash-check')).toContain(
      'is truncated: it has 9000 bytes',
    )
    expect(await errorMessageOf(Buffer.alloc(1_056))).toContain('not a snapshot')
    expect(run('restore', join(directory, 'none')).stderr).toContain('ENOENT')
    expect(run('restore', file, '--bump-revision=5')).toMatchObject({
      status: 2,
      stderr:
        'coracle: --mark-compacted required if --bump-revision > 0, and not allowed otherwise\n',
    })
  })
})

test('exceeding the quota raises a NOSPACE alarm that blocks writes', async () => {
  using admin = adminOf(member(0).address)
  const fill = concurrently(1_000, 10, (i) => member(2).client.put(`fill/${i}`, 'x'.repeat(20_000)))
  await expect(fill).rejects.toThrow('etcdserver: mvcc: database space exceeded')
  const [alarm] = await until('the alarm is raised', async () => {
    const alarms = await admin.alarms()
    return alarms.length > 0 ? alarms : null
  })
  expect(alarm?.alarm).toBe(1)
  await expect(member(1).client.put('small', 'x')).rejects.toThrow('database space exceeded')
  await admin.deletePrefix('fill/')
  // Only the member that handled the delete is guaranteed to have applied it.
  const { revision } = await member(0).client.status()
  await admin.compact(revision)
  // Wait for every member to free the space, or the alarm would be raised again.
  for (const { address } of cluster.members) {
    await using etcd = etcdClient({ endpoints: address })
    await until('the space is free', async () => {
      const status = await etcd.status()
      return status.revision >= revision && status.dbSizeInUseBytes < 2_000_000
    })
  }
  for (const each of await admin.alarms()) await admin.disarm(each)
  expect(await admin.alarms()).toEqual([])
  await member(1).client.put('small', 'x')
  await admin.defragment()
})

test('a leadership transfer request succeeds on the leader and fails on a follower', async () => {
  const leader = await cluster.leader()
  const other = cluster.members.find((each) => each !== leader) as TestMember
  using atLeader = adminOf(leader.address)
  using atOther = adminOf(other.address)
  const id = await fetchMemberId(other.client)
  await expect(atOther.moveLeader(id)).rejects.toThrow('etcdserver: not leader')
  await atLeader.moveLeader(id)
  expect(await cluster.leader()).toBe(other)
})

test('a lock acquired through one member can be released through another', async () => {
  using first = adminOf(member(0).address)
  using second = adminOf(member(1).address)
  const key = await first.lock('both')
  const next = second.lock('both')
  await first.unlock(key)
  const other = await next
  expect(other).not.toBe(key)
  await second.unlock(other)
})

describe.each([0, 1, 2])('the etcd3 npm client on member %i', (memberIndex) => {
  let client: Etcd3
  beforeEach(() => {
    client = new Etcd3({ hosts: `http://${member(memberIndex).address}` })
  })
  afterEach(() => client.close())

  test('acquires an exclusive lock', async () => {
    const lock = await client.lock(`npm/${memberIndex}`).acquire()
    await expect(client.lock(`npm/${memberIndex}`).acquire()).rejects.toThrow(
      'Failed to acquire a lock',
    )
    await lock.release()
    await client.lock(`npm/${memberIndex}`).do(() => Promise.resolve())
  })

  test('wins an election, and other clients observe the result', async () => {
    const election = client.election(`npm/${memberIndex}`, 10)
    const campaign = election.campaign('me')
    await campaign.wait()
    expect(await election.leader()).toBe('me')
    const observer = await election.observe()
    expect(observer.leader()).toBe('me')
    await observer.cancel()
    await campaign.resign()
    expect(await election.leader()).toBeUndefined()
  })
})

describe.runIf(isInstalled('etcdctl'))('etcdctl', () => {
  const at = (memberIndex: number, ...args: string[]) => etcdctl(member(memberIndex).address, args)

  test('manages a learner with the member commands', async () => {
    const added = await at(
      1,
      'member',
      'add',
      'more',
      '--peer-urls=http://127.0.0.1:9',
      '--learner',
    )
    const [, id = ''] = /Member\s+([0-9a-f]+) added/.exec(added) ?? []
    expect(added).toContain('ETCD_INITIAL_CLUSTER_STATE="existing"')
    await catchUp(0)
    expect(await at(0, 'member', 'list')).toContain(
      `${id}, unstarted, , http://127.0.0.1:9, , true`,
    )
    await at(2, 'member', 'update', id, '--peer-urls=http://127.0.0.1:10')
    await catchUp(0)
    expect(await at(0, 'member', 'list')).toContain('http://127.0.0.1:10')
    await expect(at(1, 'member', 'promote', id)).rejects.toThrow('in sync with leader')
    // etcdctl pads IDs with spaces instead of leading zeros.
    const wide = id.padStart(16)
    expect(await at(1, 'member', 'remove', id)).toContain(`Member ${wide} removed from cluster`)
    await expect(at(1, 'member', 'remove', id)).rejects.toThrow('etcdserver: member not found')
  })

  test('runs the snapshot, defrag and alarm commands', async () => {
    const file = join(directory, 'saved.db')
    await at(2, 'snapshot', 'save', file)
    expect(run('status', file)).toMatchObject({ status: 0 })
    expect(await at(0, 'defrag')).toContain('Finished defragmenting etcd member')
    const id = await fetchMemberId(member(0).client)
    using admin = adminOf(member(0).address)
    await admin.raise(id, 2)
    expect(await at(1, 'alarm', 'list')).toContain('alarm:CORRUPT')
    expect(await at(1, 'endpoint', 'status', '-w', 'json')).toContain('alarm:CORRUPT')
    await expect(at(1, 'put', 'a', 'b')).rejects.toThrow('etcdserver: corrupt cluster')
    await at(2, 'alarm', 'disarm')
    expect(await at(1, 'alarm', 'list')).toBe('')
    expect(await at(1, 'put', 'a', 'b')).toBe('OK\n')
  })

  test('runs the move-leader and lock commands', async () => {
    const all = cluster.members.map(({ address }) => address).join(',')
    const leader = await cluster.leader()
    const other = cluster.members.find((each) => each !== leader) as TestMember
    const id = await fetchMemberId(other.client)
    expect(await etcdctl(all, ['move-leader', id])).toContain('Leadership transferred')
    expect(await at(0, 'lock', 'l', 'echo', 'held')).toContain('held')
  })
})

test('snapshot save skips a member without a quorum, unless --consistency=s is given', async () => {
  await using other = await startCluster({ size: 2 })
  const [isolated, gone] = other.members as [TestMember, TestMember]
  await gone.kill()
  const file = join(directory, 'saved.db')
  const save = (...members: TestMember[]) =>
    run(
      'save',
      file,
      `--endpoints=${members.map(({ address }) => address).join()}`,
      '--command-timeout=2s',
    )
  const revision = (): number => JSON.parse(run('status', file, '-w', 'json').stdout).revision
  const written = await member(0).client.put('saved', '')
  expect(save(isolated, gone)).toMatchObject({
    status: 1,
    stderr: expect.stringContaining('no endpoint is a voter with a quorum'),
  })
  expect(save(isolated)).toMatchObject({
    status: 1,
    stderr: expect.stringContaining('snapshot save --consistency=s'),
  })
  expect(run('save', file, `--endpoints=${isolated.address}`, '--consistency=s').status).toBe(0)
  expect(save(isolated, member(1)).status).toBe(0)
  expect(revision()).toBeGreaterThanOrEqual(written.revision)
  await using client = etcdClient({
    endpoints: `${isolated.address},${gone.address}`,
    timeoutMs: 500,
  })
  await expect(client.snapshot()[Symbol.asyncIterator]().next()).rejects.toThrow(ClientError)
})
