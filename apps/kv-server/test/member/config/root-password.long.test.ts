/** Tests clusters that are bootstrapped or restored with a root password. */
import { spawnSync } from 'node:child_process'
import { readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type EtcdClient, etcdClient } from '@coracle/etcd-client'
import { eventually } from '@coracle/tooling-test-support'
import { expect, test } from 'vitest'
import { readIdentity } from '../../../src/member/data-dir/identity.ts'
import { readRestored, writeRestored } from '../../../src/member/data-dir/restored.ts'
import { formatPasswordOrigin } from '../../../src/member/peers/origin.ts'
import {
  builtProgram,
  createCluster,
  SHORT_TIMEOUTS,
  standInFor,
  type StartOptions,
  type TestCluster,
  type TestMember,
} from '../../support/members.ts'

type Three = [TestMember, TestMember, TestMember]

const PASSWORD = 'correct-horse'
const ANONYMOUS = 'user name is empty'

function withPassword(password = PASSWORD, ...flags: string[]): StartOptions {
  return { through: ['env', `ETCD_ROOT_PASSWORD=${password}`], flags }
}

const DISABLED = 'has authentication disabled'
const NO_PASSWORD = { flags: ['--strict-root-password'] }

/** Makes a restored directory look like one from release 0.5. */
async function forgetHasAuth(dataDir: string): Promise<void> {
  const { hasAuth: _, ...restored } = readRestored(dataDir)!
  await writeRestored(dataDir, restored)
}

async function wipe(member: TestMember): Promise<void> {
  await member.kill()
  await rm(member.plan.dataDir, { recursive: true, force: true })
  member.log.length = 0
}

async function createStoppedCluster(size: number): Promise<TestCluster> {
  const cluster = await createCluster({ size, flags: SHORT_TIMEOUTS })
  await Promise.all(cluster.members.map(wipe))
  return cluster
}

function asRoot({ address }: TestMember, password = PASSWORD) {
  return etcdClient({
    endpoints: address,
    user: { name: 'root', password },
    timeoutMs: 30_000,
  })
}

function logged(member: TestMember, text: string): Promise<unknown> {
  return member.logged((line) => line.text.includes(text))
}

function coracle(...args: string[]): string {
  const run = spawnSync(process.execPath, [builtProgram('main'), ...args], { encoding: 'utf8' })
  expect(run).toMatchObject({ status: 0 })
  return run.stderr
}

async function expectProtected(member: TestMember): Promise<void> {
  await member.ready()
  await eventually(() => expect(member.client.get('key')).rejects.toThrow(ANONYMOUS))
  await using root = asRoot(member)
  expect((await root.get('key'))?.text).toBe('value')
}

test('a cluster requires the password before its first election, and on members that join', async () => {
  await using cluster = await createStoppedCluster(3)
  const [first, second, odd] = cluster.members as Three
  await logged(first.start(withPassword()), 'started member')
  await first.kill()
  first.log.length = 0
  await logged(first.start(), 'started member')
  await expect(first.client.status()).rejects.toThrow(ANONYMOUS)
  const early = first.client.put('key', 'anonymous').catch(String)
  {
    await using _ = await standInFor(odd, first)
    await Promise.all([second.restart(withPassword()), first.ready()])
  }
  expect(await early).toContain(ANONYMOUS)
  await using root = asRoot(first)
  await root.put('key', 'value')

  for (const [options, problem] of [
    [withPassword('other'), /fingerprint \w+, but .*need the same root password/],
    [{}, /started without a root password, but .*need the same root password/],
  ] as const) {
    await expect(odd.restart(options)).rejects.toThrow(problem)
    await wipe(odd)
  }
  // The leader cannot reach this listen URL, so the member joins but receives no data.
  odd.start(withPassword(PASSWORD, '--auto-join', '--listen-peer-urls=http://127.0.0.1:0'))
  await logged(odd, 'started member')
  await expect(odd.client.status({ timeoutMs: 500 })).rejects.toThrow('deadline exceeded')
  await odd.kill()
  odd.start()
  await expectProtected(odd)

  const url = `http://${second.address}`
  for (const path of ['health', 'livez', 'readyz'])
    expect((await fetch(`${url}/${path}`)).status).toBe(200)
  const range = await fetch(`${url}/v3/kv/range`, { method: 'POST', body: '{"key":"a2V5"}' })
  expect(await range.text()).toContain(ANONYMOUS)
  expect(JSON.stringify(second.log)).not.toContain(PASSWORD)
  await second.stop()
  for (const file of await readdir(second.plan.dataDir, { recursive: true, withFileTypes: true }))
    if (file.isFile())
      expect((await readFile(join(file.parentPath, file.name))).includes(PASSWORD)).toBe(false)
})

test("--auto-join needs root's current password, and changes nothing without it", async () => {
  await using cluster = await createStoppedCluster(3)
  const [first, , last] = cluster.members as Three
  await Promise.all(cluster.members.map((member) => member.restart(withPassword('old'))))
  const endpoint = `--endpoints=${first.address}`
  coracle(endpoint, '--user=root:old', 'put', 'key', 'value')
  await using old = asRoot(first, 'old')
  await old.users.changePassword({ name: 'root', password: PASSWORD })
  await using root = asRoot(first)
  const members = await root.members.list()
  await wipe(last)
  for (const options of [{ flags: ['--auto-join'] }, withPassword('old', '--auto-join')])
    await expect(last.restart(options)).rejects.toThrow(
      "needs a peer certificate or root's password",
    )
  expect(await root.members.list()).toEqual(members)
  await last.restart(withPassword(PASSWORD, '--auto-join'))
  await expectProtected(last)
})

test('with --auto-join, new members wait for an unreachable member, and then join it', async () => {
  await using cluster = await createStoppedCluster(3)
  const [single, ...added] = cluster.members as Three
  const options = withPassword(PASSWORD, '--auto-join')
  await single.restart(
    withPassword(PASSWORD, `--initial-cluster=${single.plan.name}=${single.peerUrl}`),
  )
  await using root = asRoot(single)
  await root.put('key', 'value')
  await single.kill()
  await Promise.all(added.map((member) => logged(member.start(options), 'started member')))
  single.start(options)
  for (const member of added) await expectProtected(member)
})

test('a restore applies the password to data without authentication', async () => {
  await using cluster = await createStoppedCluster(1)
  const [member] = cluster.members as [TestMember]
  const { dataDir } = member.plan
  const [snapshot, file] = [join(cluster.directory, 'saved.db'), join(cluster.directory, 'root')]
  const restore = async (...flags: string[]): Promise<string> => {
    await wipe(member)
    return coracle('snapshot', 'restore', snapshot, `--data-dir=${dataDir}`, ...flags)
  }
  const save = (client: EtcdClient) => writeFile(snapshot, client.snapshot())
  const flag = `--initial-root-password-file=${file}`
  await member.restart()
  await member.client.put('key', 'value')
  await save(member.client)

  await writeFile(file, `${PASSWORD}\n`)
  await restore()
  await expect(member.restart({ flags: [flag] })).rejects.toThrow('restored without authentication')
  await forgetHasAuth(dataDir)
  await expect(member.restart({ flags: [flag] })).rejects.toThrow('restored without authentication')
  expect(await restore(flag)).toContain('enabling authentication')
  await member.restart({ flags: [flag] })
  await expectProtected(member)
  expect(JSON.stringify(member.log)).not.toContain('is ignored')
  await writeFile(file, Buffer.from(`\uFEFF${PASSWORD}\r\n`, 'utf16le'))
  coracle(
    `--endpoints=${member.address}`,
    '--user=root:other',
    `--password-file=${file}`,
    'get',
    'key',
  )
  const health = [builtProgram('main'), `--endpoints=${member.address}`, 'endpoint', 'health']
  expect(spawnSync(process.execPath, health, { encoding: 'utf8' }).stderr).toContain('--user')

  await using restoredRoot = asRoot(member)
  await save(restoredRoot)
  await writeFile(file, 'other')
  expect(await restore(flag)).toContain('root password is ignored')
  await forgetHasAuth(dataDir)
  await member.restart({ flags: [flag] })
  await expectProtected(member)
})

test('a member with a password exits whenever authentication is disabled', async () => {
  await using cluster = await createStoppedCluster(1)
  const [member] = cluster.members as [TestMember]
  const endpoint = `--endpoints=${member.address}`
  await member.restart()
  await member.client.put('key', 'value')
  coracle(endpoint, 'user', 'add', `root:${PASSWORD}`)
  await member.stop()
  await expect(member.restart(withPassword())).rejects.toThrow(DISABLED)

  await member.restart()
  coracle(endpoint, 'auth', 'enable')
  await member.kill()
  await member.restart(withPassword())
  await expectProtected(member)
  coracle(endpoint, `--user=root:${PASSWORD}`, 'auth', 'disable')
  await member.stop()
  await expect(member.restart(withPassword())).rejects.toThrow(DISABLED)

  await wipe(member)
  await member.restart(withPassword())
  await using root = asRoot(member)
  await root.auth.disable()
  await member.kill()
  await expect(member.restart(withPassword())).rejects.toThrow(DISABLED)
  // After a clean stop, the member's own log shows the change, so it exits before it listens.
  await member.restart()
  await member.stop()
  member.log.length = 0
  await expect(member.restart(withPassword())).rejects.toThrow(DISABLED)
  expect(member.log.filter(({ text }) => text.includes('started member'))).toEqual([])
  await member.restart()
  await member.client.put('key', 'open on purpose')
})

test('a member that requires authentication does not join an open cluster', async () => {
  await using cluster = await createStoppedCluster(3)
  const [first, , last] = cluster.members as Three
  const endpoint = `--endpoints=${first.address}`
  await Promise.all(cluster.members.map((member) => member.restart()))
  const members = await first.client.members.list()
  const joining = withPassword(PASSWORD, '--auto-join')
  for (const options of [joining, { flags: ['--strict-root-password', '--auto-join'] }]) {
    await wipe(last)
    await expect(last.restart(options)).rejects.toThrow(DISABLED)
    expect((await first.client.members.list()).members).toEqual(members.members)
  }

  // A member that has joined without the password checks the cluster, and exits if it is removed.
  await last.restart({ flags: ['--auto-join'] })
  await last.kill()
  await expect(last.restart(joining)).rejects.toThrow(DISABLED)
  const { memberId } = await readIdentity(last.plan.dataDir)
  await eventually(() => coracle(endpoint, 'member', 'remove', memberId))
  await logged(last.start(joining), 'permanently removed')

  await wipe(last)
  await first.client.put('key', 'value')
  coracle(endpoint, 'user', 'add', `root:${PASSWORD}`)
  coracle(endpoint, 'auth', 'enable')
  await last.restart(joining)
  await expectProtected(last)
})

test('a member with a password exits if it began to bootstrap without it', async () => {
  await using cluster = await createStoppedCluster(2)
  const [member] = cluster.members as [TestMember]
  await logged(member.start(), 'started member')
  await member.kill()
  await expect(member.restart(withPassword())).rejects.toThrow(DISABLED)
})

test('--strict-root-password without a password does not create an open cluster', async () => {
  await using cluster = await createStoppedCluster(1)
  const [member] = cluster.members as [TestMember]
  const { dataDir } = member.plan
  await expect(member.restart(NO_PASSWORD)).rejects.toThrow('no root password is set')
  expect(await readdir(dataDir)).toEqual(['.etcd-fingerprint'])

  await member.restart()
  const snapshot = join(cluster.directory, 'saved.db')
  await writeFile(snapshot, member.client.snapshot())
  await member.stop()
  await expect(member.restart(NO_PASSWORD)).rejects.toThrow(DISABLED)
  await wipe(member)
  coracle('snapshot', 'restore', snapshot, `--data-dir=${dataDir}`)
  await expect(member.restart(NO_PASSWORD)).rejects.toThrow('restored without authentication')
})

test('--strict-root-password without a password accepts a cluster with authentication', async () => {
  await using cluster = await createStoppedCluster(2)
  const [first, second] = cluster.members as Three
  await Promise.all(cluster.members.map((member) => member.restart(withPassword())))
  await first.stop()
  await second.kill()
  // The first member starts without a quorum.
  first.log.length = 0
  await logged(first.start(NO_PASSWORD), 'started member')
  await Promise.all([second.restart(NO_PASSWORD), first.ready()])
  await expect(first.client.get('key')).rejects.toThrow(ANONYMOUS)
})

test('a first start that crashed before recording its identity is repeated', async () => {
  await using cluster = await createStoppedCluster(2)
  const [crashed, other] = cluster.members as Three
  const { dataDir } = crashed.plan
  await logged(crashed.start(withPassword('old')), 'started member')
  await crashed.kill()
  await rm(join(dataDir, 'member.json'))
  const origin = formatPasswordOrigin('old')
  await writeRestored(dataDir, { beginning: null, state: '', origin, isWhole: false })
  await Promise.all([crashed.restart(withPassword()), other.restart(withPassword())])
  await using root = asRoot(crashed)
  await root.put('key', 'value')
  await expectProtected(other)
})
