/** Tests migration from a stopped etcd's data directory. */
import { spawnSync } from 'node:child_process'
import { chown, cp, mkdir, mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import {
  etcd as realEtcd,
  type Member,
  type MemberPlan,
  planMember,
  startSingleMember,
} from '@coracle/tooling-processes'
import { freePorts, isInstalled } from '@coracle/tooling-test-support'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { entriesAfter } from '../../../src/tools/migrate/directory/etcd-log.ts'
import { Fields } from '../../../src/tools/migrate/directory/protobuf.ts'
import { etcdctl } from '../../support/etcdctl.ts'
import { builtProgram, createCluster, type TestMember } from '../../support/members.ts'

let directory: string
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'coracle-test-'))
})
afterEach(() => rm(directory, { recursive: true, force: true }))

/** The fixture is an etcd 3.4.23 WAL with puts at Raft indexes 5 to 9 and 12. */
test('finds writes after a given index in the etcd WAL', async () => {
  const log = gunzipSync(
    await readFile(new URL('../../support/etcd-3.4-log.wal.gz', import.meta.url)),
  )
  await writeFile(join(directory, '0000000000000000-0000000000000000.wal'), log)
  const puts = (await entriesAfter(5, directory)).filter(({ type }) => type === 'put')
  expect(puts.map(({ index }) => index)).toEqual([6, 7, 8, 9, 12])
})

test('decodes the complete fields of a truncated protobuf message', () => {
  const id = [0x08, ...Array<number>(9).fill(0xff), 0x01]
  const fixed = [0x15, 1, 2, 3, 4]
  const fields = new Fields(Uint8Array.of(...id, ...fixed, 0x18, 7, 0x22, 0xff))
  expect([fields.integers(1), fields.number(3)]).toEqual([[2n ** 64n - 1n], 7])
})

function migrate(dataDir: string, ...flags: string[]): { status: number | null; stderr: string } {
  const args = [builtProgram('main'), 'migrate', '--data-dir', dataDir, ...flags]
  return spawnSync(process.execPath, args, { encoding: 'utf8' })
}

test('rejects a directory without etcd data', async () => {
  expect(migrate(directory)).toMatchObject({
    status: 1,
    stderr: expect.stringContaining('contains no etcd data'),
  })
  expect(await readdir(directory)).toEqual([])
})

describe.runIf(isInstalled('etcd'))('migrating a real etcd data directory', () => {
  const startEtcd = (plan: MemberPlan): Promise<Member> => startSingleMember(realEtcd(), plan)

  test('preserves all keys and their history', async () => {
    const member = await planMember(directory)
    {
      await using etcd = await startEtcd(member)
      for (const value of ['1', '2', '3']) await etcdctl(etcd.url, ['put', 'key', value])
      await etcdctl(etcd.url, ['del', 'absent'])
      expect(migrate(member.dataDir).stderr).toContain('etcd is running')
      await etcd.stop()
    }
    await writeFile(join(member.dataDir, 'member_id'), '1a2b')
    await mkdir(join(member.dataDir, 'fixtures'))
    const database = join(member.dataDir, 'member/snap/db')
    if (process.getuid?.() === 0) await chown(database, 4_711, 4_711)
    expect(migrate(member.dataDir)).toMatchObject({ status: 0 })
    expect((await stat(join(member.dataDir, 'raft'))).uid).toBe((await stat(database)).uid)
    expect(migrate(member.dataDir).stderr).toMatch(
      /not empty.* To start the member, run `coracle --data-dir/,
    )

    await using cluster = await createCluster({ size: 1 })
    const [own] = cluster.members as [TestMember]
    await own.kill()
    await own.restart({ flags: [`--data-dir=${member.dataDir}`] })
    expect(await etcdctl(own.address, ['get', 'key'])).toBe('key\n3\n')
    expect(await etcdctl(own.address, ['get', 'key', '--rev=3'])).toBe('key\n2\n')
    await own.logged(({ msg }) => msg.includes('keeps all history as etcd does'))
    await own.client.put('key', 'new')
    await own.kill()

    await using again = await startEtcd(member)
    expect(await etcdctl(again.url, ['get', 'key'])).toBe('key\n3\n')
    await etcdctl(again.url, ['put', 'key', '4'])
    await again.stop()
    const flags = [`--data-dir=${member.dataDir}`]
    await expect(own.restart({ flags })).rejects.toThrow('move member.json, raft, state out')
    expect(migrate(member.dataDir).stderr).toContain('move member.json, raft, state out')
    for (const name of ['member.json', 'raft', 'state'])
      await rm(join(member.dataDir, name), { recursive: true })
    expect(migrate(member.dataDir)).toMatchObject({ status: 0 })
    await own.restart({ flags })
    expect(await etcdctl(own.address, ['get', 'key'])).toBe('key\n4\n')
  })

  test('requires --force-new-cluster for a member of a multi-member cluster', async () => {
    const member = await planMember(directory)
    await using etcd = await startEtcd(member)
    const [port] = await freePorts(1)
    await etcdctl(etcd.url, [
      'member',
      'add',
      'other',
      '--learner',
      `--peer-urls=http://127.0.0.1:${port}`,
    ])
    await etcd.stop()
    expect(migrate(member.dataDir)).toMatchObject({
      status: 1,
      stderr: expect.stringContaining('one of 2 members'),
    })
    expect(migrate(member.dataDir, '--force-new-cluster')).toMatchObject({ status: 0 })
  })

  test('fails if the WAL contains writes that are missing from the database', async () => {
    const member = await planMember(directory)
    await using etcd = await startEtcd(member)
    await etcdctl(etcd.url, ['put', 'key', 'first'])
    await etcd.stop()
    const older = join(directory, 'older')
    await mkdir(older)
    await cp(join(member.dataDir, 'member/snap/db'), join(older, 'db'))
    await using again = await startEtcd(member)
    await etcdctl(again.url, ['put', 'key', 'last'])
    await etcdctl(again.url, ['lease', 'grant', '60'])
    await again.kill()
    // Simulate a crash within etcd's 100 ms backend commit interval.
    await cp(join(older, 'db'), join(member.dataDir, 'member/snap/db'))
    expect(migrate(member.dataDir)).toMatchObject({
      status: 1,
      stderr: expect.stringContaining('may lack the last 2 writes'),
    })
    expect(await readdir(member.dataDir)).toEqual(['member'])
  })
})
