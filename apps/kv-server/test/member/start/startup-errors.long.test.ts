/** Tests the messages and exit codes of startup errors. */
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { cp, mkdir, readdir, rename, rm, truncate, writeFile } from 'node:fs/promises'
import { createServer } from 'node:net'
import { dirname, join } from 'node:path'
import { fileStorage } from '@coracle/storage-file'
import { StartError } from '@coracle/tooling-processes'
import { freePorts } from '@coracle/tooling-test-support'
import { describe, expect, test } from 'vitest'
import { startMember } from '../../../src/tools/processes/index.ts'
import { fetchMemberId } from '../../support/direct-client.ts'
import {
  builtProgram,
  createCluster,
  startCluster,
  type StartOptions,
  type TestCluster,
  type TestMember,
} from '../../support/members.ts'

function run(...args: string[]): { status: number | null; stdout: string; stderr: string } {
  return spawnSync(process.execPath, [builtProgram('main'), ...args], { encoding: 'utf8' })
}

describe('the command line', () => {
  test('--help and --version print to stdout', () => {
    expect(run('--help')).toMatchObject({
      status: 0,
      stderr: '',
      stdout: expect.stringContaining('--auto-compaction-retention '),
    })
    expect(run('--version')).toMatchObject({
      status: 0,
      stderr: '',
      stdout: expect.stringMatching(
        /^coracle \d+\.\d+\.\d+\netcd API (3\.\d+\.\d+)\netcd Version: \1\n$/,
      ),
    })
  })

  test('accepts help and version as subcommands', () => {
    expect(run('version').stdout).toBe(run('--version').stdout)
    expect(run('help', 'cluster')).toMatchObject({
      status: 0,
      stdout: expect.stringContaining('--client-ports'),
    })
  })

  test('prints the minimum required version if Node.js is too old', () => {
    const older = "Object.defineProperty(process, 'versions', { value: { node: '18.20.8' } })"
    const args = ['--import', `data:text/javascript,${older}`, builtProgram('main'), '--version']
    expect(spawnSync(process.execPath, args, { encoding: 'utf8' })).toMatchObject({
      status: 1,
      stdout: '',
      stderr: expect.stringMatching(/^coracle: requires Node 20\.19 or newer, not 18\.20\.8: /),
    })
  })

  test.each([
    [['--no-such-flag'], "coracle: unknown option '--no-such-flag', see --help\n"],
    [['clutser'], 'coracle: unknown command clutser: did you mean coracle cluster?\n'],
    [
      ['cluster', '--client-port=1'],
      "coracle: unknown option '--client-port=1': did you mean --client-ports?\n",
    ],
    [['snapshot', 'sttus'], "coracle: unknown command 'sttus': did you mean status?\n"],
    [
      ['--election-timeout=100'],
      'coracle: --election-timeout[100ms] should be at least as 5 times as --heartbeat-interval[100ms]\n',
    ],
  ])('the arguments %j produce a one-line error and exit code 2', (args, line) => {
    expect(run(...args)).toMatchObject({ status: 2, stdout: '', stderr: line })
  })
})

/** Expects startup to fail with exit code 1, and returns the error message. */
async function errorMessageOf(member: TestMember, options: StartOptions = {}): Promise<string> {
  const refused = await member.restart(options).then(
    () => null,
    (error: unknown) => error,
  )
  if (!(refused instanceof StartError)) throw new Error('the member started')
  expect(await member.process.exited).toMatchObject({ code: 1, signal: null })
  expect(refused.message).not.toContain('\n')
  return refused.message
}

async function startOne(): Promise<{ cluster: TestCluster; member: TestMember }> {
  const cluster = await startCluster({ size: 1 })
  const [member] = cluster.members as [TestMember]
  return { cluster, member }
}

describe('startup errors', () => {
  test('fails if a client or peer port is in use', async () => {
    const { cluster, member } = await startOne()
    await using _ = cluster
    await member.kill()
    for (const port of [member.plan.clientPort, member.plan.peerPort]) {
      const other = createServer().listen(port, '127.0.0.1')
      await once(other, 'listening')
      const flag = port === member.plan.clientPort ? '--listen-client-urls' : '--listen-peer-urls'
      expect(await errorMessageOf(member)).toMatch(
        `port ${port} on 127.0.0.1 is already in use by another process; is this member running already? change the port with ${flag}`,
      )
      other.close()
      await once(other, 'close')
    }
    await member.restart()
  })

  test('fails if the data directory is locked, is corrupted or belongs to another cluster', async () => {
    const { cluster, member } = await startOne()
    await using _ = cluster
    const { dataDir } = member.plan
    const [client, peer] = await freePorts(2)
    await using second = startMember({
      program: builtProgram('main'),
      flags: [
        ...member.flags,
        `--listen-client-urls=http://127.0.0.1:${client}`,
        `--listen-peer-urls=http://127.0.0.1:${peer}`,
      ],
    })
    const { code, why } = await second.exited
    expect(code).toBe(1)
    expect(why).toContain(`data directory ${dataDir}`)
    expect(why).toContain('is in use by another process')
    await member.client.put('still', 'here')

    await member.kill()
    const strange = await errorMessageOf(member, { flags: ['--initial-cluster-token=another'] })
    expect(strange).toContain(`data directory ${dataDir} belongs to member infra1 of cluster`)

    await writeFile(join(dataDir, 'member.json'), '{"format":1,')
    expect(await errorMessageOf(member)).toContain(
      `data directory ${dataDir} is corrupted: member.json cannot be read; replace this member`,
    )
  })

  test('fails if the Raft log is missing', async () => {
    const { cluster, member } = await startOne()
    await using _ = cluster
    const id = await fetchMemberId(member.client)
    await member.kill()
    const { dataDir } = member.plan
    const raft = join(dataDir, 'raft')
    await rm(raft, { recursive: true })
    const refusal = await errorMessageOf(member)
    expect(refusal).toContain(`data directory ${raft} is missing, or all its data is missing`)
    expect(refusal).toContain(`etcdctl member remove ${id}`)
    expect(refusal).not.toContain('createIfMissing')
    const url = `http://127.0.0.1:${member.plan.peerPort}`
    expect(refusal).toContain(`etcdctl member add infra1 --peer-urls=${url}`)
    await mkdir(raft)
    expect(await errorMessageOf(member)).toBe(refusal)
  })

  test('an old copy of the directory stays rejected until --clear-rejection is passed', async () => {
    // Only the current leader can detect the old copy, so it must not lose its role.
    await using cluster = await startCluster({ flags: ['--election-timeout=5000'] })
    const leader = await cluster.leader()
    const member = cluster.members.find((each) => each !== leader)!
    const id = await fetchMemberId(member.client)
    const { dataDir } = member.plan
    await member.stop()
    await cp(dataDir, `${dataDir}-old`, { recursive: true })
    await member.restart()
    await member.client.put('key', 'acknowledged')
    await member.stop()
    await rm(dataDir, { recursive: true })
    await rename(`${dataDir}-old`, dataDir)
    expect(await errorMessageOf(member)).toContain('has lost entries that it acknowledged')

    await leader.kill()
    const refusal = await errorMessageOf(member)
    expect(refusal).toContain('marked as rejected')
    expect(refusal.split(`etcdctl member remove ${id}`)).toHaveLength(2)
    expect(run('inspect', dataDir).stderr).toContain('warning: the directory was rejected')
    const flag = /--clear-rejection=\S+$/.exec(refusal)![0]
    expect(await errorMessageOf(member, { flags: ['--force-new-cluster'] })).toContain(flag)
    await member.restart({ flags: [flag] })
  })

  test('fails if the Raft log belongs to another member', async () => {
    const cluster = await startCluster()
    await using _ = cluster
    const [member, other] = cluster.members as [TestMember, TestMember]
    const id = await fetchMemberId(other.client)
    await Promise.all([member.kill(), other.kill()])
    const { dataDir } = member.plan
    await rm(join(dataDir, 'raft'), { recursive: true })
    await rename(join(other.plan.dataDir, 'raft'), join(dataDir, 'raft'))
    expect(await errorMessageOf(member)).toMatch(
      new RegExp(`belongs to node ${id}, .*; restore its original log, or replace this member`),
    )
    await rm(join(dataDir, 'member.json'))
    await cluster.members[2]?.kill()
    expect(await errorMessageOf(member)).toContain(`${dataDir}/raft belongs to member ${id}`)
  })

  test('a member restarts normally if it was killed before creating its Raft log', async () => {
    const cluster = await createCluster({ size: 1 })
    await using _ = cluster
    const [member] = cluster.members as [TestMember]
    await member.ready()
    await member.kill()
    const { dataDir } = member.plan
    const raft = join(dataDir, 'raft')
    for (const prepare of [
      () => mkdir(dataDir),
      () => mkdir(raft, { recursive: true }),
      async () => {
        await using storage = fileStorage({ location: raft })
        await storage.load()
        await writeFile(join(dataDir, 'member.json.new'), '{"for')
      },
    ]) {
      await rm(dataDir, { recursive: true })
      await prepare()
      await member.restart()
      await member.client.put('a', 'b')
      await member.kill()
    }
  })

  test('fails if the Raft log is truncated', async () => {
    const { cluster, member } = await startOne()
    await using _ = cluster
    for (let i = 0; i < 20; i++) await member.client.put(`key/${i}`, 'x'.repeat(1_000))
    await member.kill()
    const raft = join(member.plan.dataDir, 'raft')
    await truncate(join(raft, 'log-1'), 10)
    const refusal = await errorMessageOf(member)
    expect(refusal).toContain(`data directory ${raft} is corrupted: log-1 is truncated`)
  })

  // Creating a mount namespace requires root.
  test.runIf(process.platform === 'linux' && process.getuid?.() === 0)(
    'fails if the data directory is on a read-only file system',
    async () => {
      await using cluster = await startCluster({ size: 1 })
      const [member] = cluster.members as [TestMember]
      await member.kill()
      const script = 'mount --bind -o ro "$0" "$0" && exec "$@"'
      const program = [process.execPath, builtProgram('main'), ...member.flags]
      const args = ['--mount', 'sh', '-c', script, member.plan.dataDir, ...program]
      expect(spawnSync('unshare', args, { encoding: 'utf8' }).stderr).toContain(
        'is on a read-only file system; under systemd, add it to ReadWritePaths=',
      )
    },
  )

  test('fails if the data directory cannot be created', async () => {
    const cluster = await createCluster({ size: 1 })
    await using _ = cluster
    const [member] = cluster.members as [TestMember]
    await member.kill()
    const file = join(cluster.directory, 'file')
    await writeFile(file, '')
    const refusal = await errorMessageOf(member, { flags: [`--data-dir=${join(file, 'data')}`] })
    expect(refusal).toContain(`data directory ${join(file, 'data')} cannot be used: ENOTDIR`)
    expect(refusal).toMatch(/; --data-dir selects another one$/)
  })

  test.each([
    [
      'member/wal/0.wal',
      'contains data of etcd: member; run `coracle migrate --data-dir DIR` to migrate it',
    ],
    ['PG_VERSION', 'contains data of PostgreSQL: PG_VERSION; use another directory'],
    ['thesis/chapter-1.tex', 'contains other data: thesis; use another directory'],
  ])('fails if the data directory contains unrelated data: %s', async (file, reason) => {
    const cluster = await createCluster({ size: 1 })
    await using _ = cluster
    const [member] = cluster.members as [TestMember]
    await member.kill()
    const theirs = join(cluster.directory, 'theirs')
    await mkdir(dirname(join(theirs, file)), { recursive: true })
    await writeFile(join(theirs, file), '1')
    const refusal = await errorMessageOf(member, { flags: [`--data-dir=${theirs}`] })
    expect(refusal).toBe(`data directory ${theirs} ${reason.replace('DIR', theirs)}`)
    expect(await readdir(theirs)).toHaveLength(1)
  })
})
