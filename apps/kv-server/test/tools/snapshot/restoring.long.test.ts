/**
 * Restores snapshots following the etcd and Kubernetes guides, then starts members with their
 * previous flags.
 */
import { spawnSync } from 'node:child_process'
import { chown, lstat, mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { isInstalled, until } from '@coracle/tooling-test-support'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { startMember } from '../../../src/tools/processes/index.ts'
import { adminOf } from '../../support/admin.ts'
import {
  builtProgram,
  createCluster,
  expectAllHold,
  SHORT_TIMEOUTS,
  startCluster,
  type TestCluster,
  type TestMember,
} from '../../support/members.ts'

const DATA = new Map([
  ['kept/a', '1'],
  ['kept/b', '2'],
])

let old: TestCluster
let file = ''
let olderFile = ''
beforeAll(async () => {
  old = await startCluster({ size: 1 })
  const [member] = old.members as [TestMember]
  using admin = adminOf(member.address)
  olderFile = join(old.directory, 'older.db')
  await writeFile(olderFile, await admin.snapshot())
  for (const [key, value] of DATA) await member.client.put(key, value)
  file = join(old.directory, 'snapshot.db')
  await writeFile(file, await admin.snapshot())
})
afterAll(() => old[Symbol.asyncDispose]())

function coracle(...args: string[]): { status: number | null; stdout: string; stderr: string } {
  return spawnSync(process.execPath, [builtProgram('main'), ...args], { encoding: 'utf8' })
}

/** Creates a cluster whose members have no data yet. */
async function planned(size: number): Promise<TestCluster> {
  const cluster = await createCluster({ size, flags: SHORT_TIMEOUTS })
  await Promise.all(cluster.members.map((member) => member.kill()))
  return cluster
}

function restore(dataDir: string, ...flags: string[]): string {
  const { status, stderr } = coracle('snapshot', 'restore', file, `--data-dir=${dataDir}`, ...flags)
  expect({ status, stderr }).toMatchObject({ status: 0 })
  return stderr
}

/** Starts each member from its restored data directory. */
async function start(cluster: TestCluster, flags: readonly string[] = []): Promise<void> {
  await Promise.all(
    cluster.members.map((member) =>
      member.restart({ flags: [`--data-dir=${restoredOf(member)}`, ...flags] }),
    ),
  )
}

function restoredOf({ plan }: TestMember): string {
  return `${plan.dataDir}.restored`
}

describe('restore with only --data-dir', () => {
  test('a restored member starts with its original flags', async () => {
    await using cluster = await planned(1)
    const [member] = cluster.members as [TestMember]
    const { stderr } = coracle('--data-dir', restoredOf(member), 'snapshot', 'restore', file)
    expect(stderr).toContain('restored snapshot')
    // kubeadm sets `--initial-cluster-state=existing` on nodes that joined a cluster.
    const flags = ['--initial-cluster-state=existing', '--initial-cluster-token=k8s']
    await start(cluster, flags)
    await expectAllHold(cluster.members, 'kept/', DATA)
    using admin = adminOf(member.address)
    expect(await admin.members()).toMatchObject([
      { name: 'infra1', peerURLs: [`http://127.0.0.1:${member.plan.peerPort}`] },
    ])
    await member.client.put('kept/new', '3')
    await member.kill()
    await start(cluster, flags)
    await expectAllHold(cluster.members, 'kept/', new Map([...DATA, ['kept/new', '3']]))
  })

  test('three members restored from one snapshot form a cluster using their startup flags', async () => {
    await using cluster = await planned(3)
    for (const member of cluster.members) restore(restoredOf(member))
    await start(cluster)
    // Write a new key to verify that the members form one cluster rather than three.
    await cluster.members[0]?.client.put('kept/new', '3')
    await expectAllHold(cluster.members, 'kept/', new Map([...DATA, ['kept/new', '3']]))
  })
})

test.each([
  [[], 1_000_000_003],
  [['--bump-revision=0'], 3],
  [['--follow'], 3],
])('a restore with the flags %j starts at revision %i', (flags, revision) => {
  const dataDir = join(old.directory, `revision${flags.join()}`)
  expect(restore(dataDir, ...flags)).toContain(`revision ${revision}\n`)
})

test('each restore of a snapshot continues above the revisions of the earlier ones', async () => {
  await using cluster = await planned(3)
  const [first] = cluster.members as [TestMember]
  let highest = 3
  const save = join(cluster.directory, 'restored.db')
  const bump = ['--bump-revision=5', '--mark-compacted']
  for (const [source, ...flags] of [[file], [save], [save], [file, ...bump]] as const) {
    for (const member of cluster.members) {
      await member.kill()
      await rm(restoredOf(member), { recursive: true, force: true })
      const args = ['restore', source, `--data-dir=${restoredOf(member)}`, ...flags]
      expect(coracle('snapshot', ...args).status).toBe(0)
    }
    // This client does not wait until the member is ready.
    const early = until('a write succeeds', () => first.client.put('token', '').catch(() => null))
    const [{ revision }] = await Promise.all([early, start(cluster)])
    expect(revision).toBeGreaterThan(highest + 100)
    if (highest === 3) coracle(`--endpoints=${first.address}`, 'snapshot', 'save', save)
    highest = revision
  }
})

test('a majority of the restored members serves', async () => {
  await using cluster = await planned(3)
  const members = cluster.members.slice(1)
  for (const member of members) restore(restoredOf(member))
  await start({ ...cluster, members })
  await expectAllHold(members, 'kept/', DATA)
})

test('--force-new-cluster starts a one-member cluster from a restored snapshot', async () => {
  await using cluster = await planned(3)
  const [member] = cluster.members as [TestMember]
  restore(restoredOf(member))
  await member.restart({ flags: [`--data-dir=${restoredOf(member)}`, '--force-new-cluster'] })
  await expectAllHold([member], 'kept/', DATA)
})

describe('restore with member names and URLs', () => {
  test('forcing a member that has never reached a quorum skips the revisions of the others', async () => {
    await using cluster = await planned(3)
    const [member] = cluster.members as [TestMember]
    const initial = /^--(?:name|initial-cluster|initial-advertise-peer-urls)=/
    restore(restoredOf(member), ...member.flags.filter((flag) => initial.test(flag)))
    const flags = [`--data-dir=${restoredOf(member)}`]
    await member.start({ flags }).logged(({ text }) => text.includes('started member'))
    await member.kill()
    await member.restart({ flags: [...flags, '--force-new-cluster'] })
    expect((await member.client.range('kept/a')).revision).toBeGreaterThan(2_000_000_000)
  })

  test('members start with the name and URL flags from the etcd guide', async () => {
    await using cluster = await planned(3)
    const initial = /^--(?:name|initial-cluster|initial-advertise-peer-urls)=/
    for (const member of cluster.members) {
      const flags = member.flags.filter((flag) => initial.test(flag))
      restore(restoredOf(member), ...flags, '--initial-cluster-token=etcd-cluster-1')
    }
    const processes = cluster.members.map((member) =>
      startMember({
        program: builtProgram('main'),
        flags: [
          ...member.flags.filter((flag) => !/^--(?:initial|data-dir)/.test(flag)),
          `--data-dir=${restoredOf(member)}`,
        ],
      }),
    )
    try {
      await Promise.all(processes.map(({ ready }) => ready))
      await expectAllHold(cluster.members, 'kept/', DATA)
    } finally {
      await Promise.all(processes.map((each) => each[Symbol.asyncDispose]()))
    }
  })

  test('the member of a single-member cluster can be renamed after a restore', async () => {
    await using cluster = await planned(1)
    const [member] = cluster.members as [TestMember]
    const url = 'https://127.0.0.1:2380'
    restore(
      restoredOf(member),
      '--name=master',
      `--initial-cluster=master=${url}`,
      '--initial-cluster-token=etcd-cluster-new',
      `--initial-advertise-peer-urls=${url}`,
    )
    await start(cluster)
    await expectAllHold(cluster.members, 'kept/', DATA)
    using admin = adminOf(member.address)
    const where = `http://127.0.0.1:${member.plan.peerPort}`
    await until('its URL is that of its flags', async () => {
      const [found] = await admin.members()
      return found?.peerURLs[0] === where ? true : null
    })
    await member.kill()
    await start(cluster)
  })

  test('a restored member cannot rejoin its original cluster', async () => {
    await using cluster = await startCluster()
    const [member] = cluster.members as [TestMember]
    await member.kill()
    const initial = /^--(?:name|initial-cluster|initial-advertise-peer-urls)=/
    restore(restoredOf(member), ...member.flags.filter((flag) => initial.test(flag)))
    await expect(member.restart({ flags: [`--data-dir=${restoredOf(member)}`] })).rejects.toThrow(
      'has already been bootstrapped',
    )
  })
})

test.each([
  ['an older snapshot', 'tcp', /^--(?:name|initial-cluster|initial-advertise-peer-urls)=/],
  ['an older snapshot and no --initial-cluster', 'tcp', /^--name=/],
  ['no snapshot', 'grpc', /^--(?:name|initial-cluster|initial-advertise-peer-urls)=/],
])(
  'a restored cluster rejects a member that has %s (%s transport)',
  async (what, transport, given) => {
    await using cluster = await planned(3)
    const [odd, ...others] = cluster.members as [TestMember, TestMember, TestMember]
    const flagsOf = (member: TestMember) => member.flags.filter((flag) => given.test(flag))
    for (const member of others) restore(restoredOf(member), ...flagsOf(member))
    if (what !== 'no snapshot')
      coracle('snapshot', 'restore', olderFile, `--data-dir=${restoredOf(odd)}`, ...flagsOf(odd))
    await expect(start(cluster, [`--peer-transport=${transport}`])).rejects.toThrow(
      /(?:revision 1000000001|of a restore), but \S+ was restored from snapshot \w+ at revision 1000000003, .*from the same file/,
    )
    await Promise.all(others.map((member) => member.ready()))
    await expectAllHold(others, 'kept/', DATA)
    const from = `--from=http://127.0.0.1:${others[0].plan.peerPort}`
    expect(coracle('repair', from, `--data-dir=${restoredOf(odd)}`).stderr).toContain(
      'at revision 1000000003, but this member',
    )
  },
)

test('a new member can join a restored cluster', async () => {
  await using cluster = await planned(2)
  const [first, second] = cluster.members as [TestMember, TestMember]
  restore(restoredOf(first))
  await first.restart({ flags: [`--data-dir=${restoredOf(first)}`, '--force-new-cluster'] })
  using admin = adminOf(first.address)
  await admin.add(`http://127.0.0.1:${second.plan.peerPort}`)
  await second.restart({
    flags: [`--data-dir=${restoredOf(second)}`, '--initial-cluster-state=existing'],
  })
  await expectAllHold(cluster.members, 'kept/', DATA)
})

test.runIf(process.getuid?.() === 0)(
  'restoring as root sets the file ownership to match the data directory',
  async () => {
    const dataDir = join(old.directory, 'of-a-service')
    await mkdir(dataDir)
    await chown(dataDir, 4_711, 4_711)
    restore(dataDir)
    const names = await readdir(dataDir, { recursive: true })
    const files = await Promise.all(names.map((name) => lstat(join(dataDir, name))))
    expect(new Set(files.map(({ uid }) => uid))).toEqual(new Set([4_711]))
  },
)

test.runIf(process.getuid?.() === 0 && isInstalled('setpriv'))(
  'restoring as root works in a container that does not permit chown',
  async () => {
    const dataDir = join(old.directory, 'of-a-volume')
    await mkdir(dataDir)
    await chown(dataDir, 4_711, 4_711)
    const program = [process.execPath, builtProgram('main'), 'snapshot', 'restore', file]
    const args = ['--bounding-set=-chown', '--inh-caps=-chown', ...program, `--data-dir=${dataDir}`]
    expect(spawnSync('setpriv', args, { encoding: 'utf8' })).toMatchObject({ status: 0 })
  },
)

test('an interrupted restore prevents startup and can be retried', async () => {
  await using cluster = await planned(1)
  const [member] = cluster.members as [TestMember]
  const dataDir = restoredOf(member)
  await mkdir(join(dataDir, 'lost+found'), { recursive: true })
  restore(dataDir)
  const about = join(dataDir, 'restored.json')
  await writeFile(about, (await readFile(about, 'utf8')).replace('true', 'false'))
  await expect(start(cluster)).rejects.toThrow('contains an incomplete snapshot')
  restore(dataDir)
  expect(coracle('snapshot', 'restore', file, `--data-dir=${dataDir}`).stderr).toContain(
    'not empty',
  )
  await start(cluster)
  await expectAllHold(cluster.members, 'kept/', DATA)
})

test("`snapshot status` supports etcdutl's output formats", () => {
  const [hash, revision, keys, size] = coracle('snapshot', 'status', file).stdout.trim().split(', ')
  expect(coracle('snapshot', 'status', file, '-w', 'table').stdout.split('\n')[3]).toMatch(
    new RegExp(`^\\| +${hash} \\| +${revision} \\| +${keys} \\| +${size} \\|$`),
  )
})
