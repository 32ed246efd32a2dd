/** Tests real members with full disks and corrupt state files. */
import { execFile } from 'node:child_process'
import {
  mkdir,
  readdir,
  readFile,
  readlink,
  rename,
  rm,
  stat,
  symlink,
  writeFile,
} from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { Code } from '@coracle/etcd-client'
import { concurrently, until } from '@coracle/tooling-test-support'
import { describe, expect, test } from 'vitest'
import { listTexts } from '../../support/direct-client.ts'
import {
  builtProgram,
  expectAllHold,
  startCluster,
  type TestCluster,
  type TestMember,
} from '../../support/members.ts'

const VALUE = 'v'.repeat(20_000)

async function fill({ client }: TestMember, count: number): Promise<ReadonlyMap<string, string>> {
  await concurrently(count, 10, (i) => client.put(`key/${i}`, VALUE))
  return new Map(Array.from({ length: count }, (_, i) => [`key/${i}`, VALUE]))
}

async function post(
  { address }: TestMember,
  path: string,
  request: object = {},
): Promise<Record<string, unknown>> {
  const response = await fetch(`http://${address}/v3/${path}`, {
    method: 'POST',
    body: JSON.stringify(request),
  })
  expect(response.status).toBe(200)
  return (await response.json()) as Record<string, unknown>
}

/** Lists segment files, largest first. */
async function segmentFiles({ plan }: TestMember) {
  const state = join(plan.dataDir, 'state')
  const names = (await readdir(state)).filter((name) => /^segments-\d+$/.test(name))
  const files = names.map(async (name) => {
    const path = join(state, name)
    return { name, path, bytes: (await stat(path)).size }
  })
  return (await Promise.all(files)).sort((a, b) => b.bytes - a.bytes)
}

function repair({ plan }: TestMember, source: TestMember, ...flags: string[]) {
  const from = `--from=http://127.0.0.1:${source.plan.peerPort}`
  const args = [builtProgram('main'), 'repair', `--data-dir=${plan.dataDir}`, from, ...flags]
  return promisify(execFile)(process.execPath, args)
}

describe('a member with a full disk', () => {
  async function fillDisk({ directory, members }: TestCluster) {
    const [member] = members as [TestMember]
    const marker = join(directory, 'full')
    const fixture = new URL('../../support/full-disk.fixture.js', import.meta.url).href
    await member.kill()
    await member.restart({
      through: ['env', `DISK_IS_FULL=${marker}`, `NODE_OPTIONS=--import=${fixture}`],
    })
    // Write enough data for the Raft log to reach its maximum segment size before the disk fills
    // up.
    const acknowledged = new Map(await fill(member, 100))
    await writeFile(marker, '')
    const putMore = async (): Promise<void> => {
      for (let i = 0; i < 2_000; i++) {
        await member.client.put(`key/${i % 100}`, `${i}${VALUE}`)
        acknowledged.set(`key/${i % 100}`, `${i}${VALUE}`)
      }
    }
    await expect(putMore()).rejects.toThrow('database space exceeded')
    return { member, acknowledged, makeSpace: () => rm(marker) }
  }

  test('keeps serving reads and recovers when space is freed', async () => {
    await using cluster = await startCluster({ size: 1 })
    const { member, acknowledged, makeSpace } = await fillDisk(cluster)
    await member.logged(({ level, msg }) => level === 'error' && msg.includes('the disk is full'))
    expect(await (await fetch(`http://${member.address}/health`)).text()).toContain('NOSPACE')
    const metrics = await fetch(`http://${member.address}/metrics`)
    expect(await metrics.text()).toMatch(/^coracle_disk_full 1$/m)
    await expectAllHold([member], 'key/', acknowledged)
    await makeSpace()
    await member.logged(({ msg }) => msg === 'the disk has space again')
    await expectAllHold([member], 'key/', await fill(member, 100))
  })

  test('shuts down gracefully without data loss', async () => {
    await using cluster = await startCluster({ size: 1 })
    const { member, acknowledged } = await fillDisk(cluster)
    member.process.disconnect()
    expect(await member.process.exited).toMatchObject({ code: 0 })
    await member.restart()
    await expectAllHold([member], 'key/', acknowledged)
  })
})

test('a background fsync failure stops the member without data loss', async () => {
  await using cluster = await startCluster({ size: 1 })
  const [member] = cluster.members as [TestMember]
  const fixture = new URL('../../support/failing-sync.fixture.js', import.meta.url).href
  // A kill during the initial snapshot would leave a file, and shift the numbers below.
  await expect.poll(() => readdir(join(member.plan.dataDir, 'state'))).toContain('checkpoint-2')
  await member.kill()
  await member.restart({ through: ['env', `NODE_OPTIONS=--import=${fixture}`] })
  const acknowledged = await fill(member, 400)
  // Fill the first segment file, which triggers a background fsync before the next checkpoint.
  await Promise.allSettled([member.client.put('last', VALUE.repeat(30))])
  const { code, why } = await member.process.exited
  expect(code).toBe(1)
  // The initial snapshot uses the file numbers 1 and 2.
  expect(why).toMatch(/EIO.*segments-3.*start this member again/)
  await member.restart()
  await expectAllHold([member], 'key/', acknowledged)
})

test('`coracle repair` fixes a member with a corrupted state file', async () => {
  await using cluster = await startCluster({ flags: ['--snapshot-catchup-entries=5'] })
  const [damaged, other] = cluster.members as [TestMember, TestMember]
  const acknowledged = await fill(damaged, 100)
  await post(damaged, 'maintenance/defragment')
  await expect(repair(damaged, other)).rejects.toThrow(/not repaired: .* in use/)
  await damaged.kill()
  const { name, path } = (await segmentFiles(damaged))[0]!
  await writeFile(path, (await readFile(path)).fill('w', 1_000, 1_001))

  await damaged.restart()
  await expect(listTexts(damaged.client, 'key/')).rejects.toMatchObject({ code: Code.UNAVAILABLE })
  const { code, why } = await damaged.process.exited
  expect(code).toBe(1)
  expect(why).toContain(`${damaged.plan.dataDir}/state is corrupted: the file ${name}`)
  expect(why).toContain(`coracle repair --data-dir ${damaged.plan.dataDir} --from`)

  await expect(repair(damaged, damaged)).rejects.toThrow(/not repaired: .*ECONNREFUSED/)
  expect(await readdir(damaged.plan.dataDir)).toEqual([
    '.etcd-fingerprint',
    'member.json',
    'raft',
    'state',
  ])
  await rm(join(damaged.plan.dataDir, 'state'), { recursive: true })
  await expect(damaged.restart()).rejects.toThrow('coracle repair --data-dir')
  await until('the others go on', () => other.client.put('key/later', '1').catch(() => null))
  await repair(damaged, other)
  await damaged.restart()
  await expectAllHold(cluster.members, 'key/', new Map([...acknowledged, ['key/later', '1']]))
})

test('`coracle repair` fails if the source member is also corrupted', async () => {
  await using cluster = await startCluster()
  const [member, damaged, sound] = cluster.members as [TestMember, TestMember, TestMember]
  const acknowledged = await fill(damaged, 100)
  await post(damaged, 'maintenance/defragment')
  await damaged.kill()
  const { name, path } = (await segmentFiles(damaged))[0]!
  await writeFile(path, (await readFile(path)).fill('w', 1_000_000, 1_000_001))
  await damaged.restart()
  await member.kill()
  const [state, disk] = [join(member.plan.dataDir, 'state'), join(cluster.directory, 'disk')]
  await rename(state, disk)
  await symlink(disk, state)
  await mkdir(join(disk, 'lost+found'))

  await expect(repair(member, damaged)).rejects.toThrow(
    new RegExp(`the source \\S+:${damaged.plan.peerPort} .*is also corrupted`),
  )
  expect((await damaged.process.exited).why).toContain(name)
  await repair(member, sound)
  expect(await readlink(state)).toBe(disk)
  expect((await readdir(disk)).filter((file) => !file.includes('-'))).toEqual(['lost+found'])
  await member.restart()
  await expectAllHold([member, sound], 'key/', acknowledged)
})

test('`coracle repair` requires the root password if authentication is enabled', async () => {
  await using cluster = await startCluster({ size: 2, flags: ['--bcrypt-cost=4'] })
  const [member, source] = cluster.members as [TestMember, TestMember]
  for (const name of ['root', 'guest'])
    await post(source, 'auth/user/add', { name, password: 'p:ä' })
  await post(source, 'auth/user/grant', { user: 'root', role: 'root' })
  expect(source.logText()).not.toContain('the peer port is open')
  await post(source, 'auth/enable')
  await source.logged(({ level, msg }) => level === 'warn' && msg.includes('the peer port is open'))
  await member.kill()
  for (const flags of [[], ['--user=root:wrong'], ['--user=guest:p:ä']])
    await expect(repair(member, source, ...flags)).rejects.toThrow(/401: .*--user root:PASSWORD/)
  await repair(member, source, '--user=root:p:ä')
  await repair(member, source, '--user', 'root', '--password', 'p:ä')
  await member.restart()
})

test.each(['tcp', 'grpc'])(
  'a lagging member reuses its existing files when installing a snapshot (%s transport)',
  async (transport) => {
    const flags = ['--snapshot-catchup-entries=1', `--peer-transport=${transport}`]
    await using cluster = await startCluster({ flags })
    const leader = await cluster.leader()
    const away = cluster.members.find((member) => member !== leader) as TestMember
    const acknowledged = await fill(away, 100)
    await post(away, 'maintenance/defragment')
    await away.kill()
    const [kept] = await segmentFiles(away)
    await fill(leader, 10)
    await post(leader, 'maintenance/defragment')
    await away.restart()
    await away.logged(({ msg }) => msg === 'installed snapshot from leader')
    await expectAllHold(cluster.members, 'key/', acknowledged)
    expect(await segmentFiles(away)).toContainEqual(kept)
  },
)

test('dbSize matches the file sizes, and defragmentation reclaims unused space', async () => {
  await using cluster = await startCluster({ size: 1 })
  const [member] = cluster.members as [TestMember]
  const expectMegabytes = async (size: number, inUse: number): Promise<void> => {
    const { dbSize, dbSizeInUse } = await post(member, 'maintenance/status')
    const onDisk = (await segmentFiles(member)).reduce((sum, { bytes }) => sum + bytes, 0)
    const found = [onDisk, dbSize, dbSizeInUse].map((bytes) => Math.floor(Number(bytes) / 1e6))
    expect(found).toEqual([size, size, inUse])
  }
  for (let round = 0; round < 3; round++) await fill(member, 100)
  await post(member, 'maintenance/defragment')
  await expectMegabytes(6, 6)
  await post(member, 'kv/compaction', { revision: 301 })
  const { dbSize, dbSizeInUse } = await post(member, 'maintenance/status')
  expect(Number(dbSize) / Number(dbSizeInUse)).toBeGreaterThan(2.9)
  await post(member, 'maintenance/defragment')
  await expectMegabytes(2, 2)
})
