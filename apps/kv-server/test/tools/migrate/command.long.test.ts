/** Tests `coracle migrate` with Coracle and etcd processes. */
import { execFile } from 'node:child_process'
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { type EtcdClient, etcdClient } from '@coracle/etcd-client'
import { fromBigInt } from '@coracle/etcd-protocol'
import {
  etcd as realEtcd,
  type Member,
  planMember,
  startSingleMember,
} from '@coracle/tooling-processes'
import {
  findSnapshotTool,
  freePorts,
  isEtcdAtLeast,
  isInstalled,
} from '@coracle/tooling-test-support'
import { afterEach, beforeEach, describe, expect, onTestFinished, test } from 'vitest'
import { builtProgram, TestMember } from '../../support/members.ts'
import { contentOf, writeAllKinds } from './data.ts'

let directory: string
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'coracle-test-'))
})
afterEach(() => rm(directory, { recursive: true, force: true }))

/** A single-member cluster. */
interface Side extends AsyncDisposable {
  readonly address: string
  readonly client: EtcdClient
}

function sideOf(server: Member): Side {
  const { address } = server
  const client = etcdClient({ endpoints: address, user: { name: 'root', password: 'secret' } })
  onTestFinished(() => client.close())
  return { address, client, [Symbol.asyncDispose]: () => server[Symbol.asyncDispose]() }
}

async function coracle(source?: Side, ...flags: string[]): Promise<Side & { member: TestMember }> {
  const parent = await mkdtemp(join(directory, 'coracle-'))
  if (source) await migrate(`--from=${source.address}`, `--data-dir=${parent}/infra1/`, ...flags)
  const plan = await planMember(parent)
  const member = new TestMember({ members: [plan] }, plan)
  await member.ready()
  return { ...sideOf(member), member }
}

async function etcd(source?: Side): Promise<Side> {
  const dataDir = join(directory, 'etcd')
  if (source) {
    const file = join(directory, 'snapshot.db')
    await writeFile(file, source.client.snapshot())
    const env = { ...process.env, ETCDCTL_API: '3' }
    const args = ['snapshot', 'restore', file, `--data-dir=${dataDir}`]
    await promisify(execFile)(findSnapshotTool(), args, { env })
  }
  const plan = { ...(await planMember(directory, { name: 'default' })), dataDir }
  return sideOf(await startSingleMember(realEtcd(), plan))
}

/**
 * Runs `coracle migrate`. On failure, rejects with an error that has `code` and `stderr`
 * properties.
 */
function migrate(...args: string[]) {
  const env = { ...process.env, ETCDCTL_PASSWORD: 'secret' }
  const running = promisify(execFile)(
    process.execPath,
    [builtProgram('main'), 'migrate', '--user=root', ...args],
    { env },
  )
  onTestFinished(() => {
    running.child.kill('SIGKILL')
  })
  return running
}

/** Runs a migration and resolves with the flags for subsequent steps. */
async function move(old: Side, next: Side): Promise<string[]> {
  const both = [`--from=${old.address}`, `--to=${next.address}`]
  await writeAllKinds(old.client, 1)
  const command = migrate(...both)
  await writeAllKinds(old.client, 2)
  command.child.stdin?.write('switch\n')
  const { stderr } = await command
  expect(stderr).toContain('revisions behind')
  expect(stderr).toContain(`Clients use these endpoints from now on: http://${next.address}`)
  expect(await contentOf(next.client)).toEqual(await contentOf(old.client))
  await expect(old.client.put('key', 'value')).rejects.toThrow('corrupt cluster')
  await next.client.put('key', 'value')
  expect((await migrate(...both, '--switch')).stderr).toContain('An earlier command has switched')
  await next.client.put('key', 'value')
  return both
}

test('--finish fails until the source cluster is stopped', async () => {
  await using old = await coracle()
  await old.client.users.add({ name: 'root', password: 'secret' })
  await old.client.users.grantRole({ user: 'root', role: 'root' })
  await old.client.auth.enable()
  await using next = await coracle(old, '--follow')
  await expect(next.client.put('key', 'value')).rejects.toThrow('follows another one')
  const both = await move(old, next)
  await next.member.logged(({ msg }) => msg.includes('--finish'))
  await expect(migrate(...both, '--finish')).rejects.toThrow('may still renew leases')
  expect((await next.client.status()).errors).toEqual([expect.stringContaining('--finish')])
  await old.member.kill()
  expect((await migrate(...both, '--finish')).stderr).toContain('The migration is finished')
  expect((await next.client.status()).errors).toEqual([])

  await next.member.logged(({ msg }) => msg === 'auto-compaction enabled')

  await using clone = await coracle(next)
  await clone.client.put('without --follow', 'a copy accepts writes')
})

test.each(['Coracle', ...(isInstalled('etcd') ? ['etcd'] : [])])(
  'the cutover stops if %s enabled authentication after the snapshot',
  async (product) => {
    await using old = await (product === 'etcd' ? etcd() : coracle())
    await old.client.users.add({ name: 'root', password: 'secret' })
    await old.client.users.grantRole({ user: 'root', role: 'root' })
    await using next = await coracle(old, '--follow')
    await old.client.auth.enable()
    const flags = [`--from=${old.address}`, `--to=${next.address}`, '--switch']
    await expect(migrate(...flags)).rejects.toThrow('but not at the new one')
    await old.client.put('key', 'value')
    await next.client.auth.enable()
    await migrate(...flags)
    expect((await next.client.get('key'))?.text).toBe('value')
  },
)

test('a password that has changed only at the source blocks the cutover', async () => {
  await using old = await coracle()
  for (const name of ['root', 'ann']) await old.client.users.add({ name, password: 'secret' })
  await old.client.users.grantRole({ user: 'root', role: 'root' })
  await old.client.auth.enable()
  await using next = await coracle(old, '--follow')
  const changed = { name: 'ann', password: 'new' }
  await old.client.users.changePassword(changed)
  const flags = [`--from=${old.address}`, `--to=${next.address}`, '--switch']
  await expect(migrate(...flags)).rejects.toThrow('a password may differ')
  await next.client.users.changePassword(changed)
  expect((await migrate(...flags)).stderr).toContain('Clients use these endpoints')
})

test('removes the new data directory if copying the cluster fails', async () => {
  const [port] = await freePorts(1)
  await expect(
    migrate(`--from=127.0.0.1:${port}`, `--data-dir=${directory}/new`),
  ).rejects.toMatchObject({ code: 1 })
  expect(await readdir(directory)).toEqual([])
})

describe.runIf(isInstalled('etcd'))('live migration with a real etcd', () => {
  test('migrates from an idle etcd that is compacted to its latest revision', async () => {
    await using old = await etcd()
    await old.client.put('key', 'first')
    await old.client.compact((await old.client.put('key', 'last')).revision, { physical: true })
    await using next = await coracle(old)
    const { stderr } = await migrate(`--from=${old.address}`, `--to=${next.address}`, '--compare')
    expect(stderr).toContain('the same keys at revision 3')
    const again = await migrate(...(await move(old, next)), '--switch')
    expect(again.stderr.includes('NOSPACE')).toBe(!isEtcdAtLeast('etcd', '3.6'))
    await next.member.logged(({ msg }) => msg.includes('keeps all history as etcd does'))
  })

  test('migrates to etcd and stops lease renewals on the source', async () => {
    await using old = await coracle()
    const lease = await old.client.leases.grant(600)
    await using next = await etcd(old)
    await move(old, next)
    using keepAlives = await old.client.raw.open('etcdserverpb.Lease/LeaseKeepAlive')
    keepAlives.send({ ID: fromBigInt(lease.id) })
    await expect(keepAlives.next()).rejects.toThrow('the leases have moved')
  })
})
