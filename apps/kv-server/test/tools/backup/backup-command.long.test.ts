/** Tests `coracle backup` against a member with TLS and authentication enabled. */
import { readdir, rm, stat, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { startBackup } from '@coracle/backup'
import { startEmbedded } from '@coracle/embedded'
import { etcdClient } from '@coracle/etcd-client'
import { startProgram } from '@coracle/tooling-processes/program'
import { until } from '@coracle/tooling-test-support'
import { expect, test } from 'vitest'
import { Authority } from '../../support/authority.ts'
import { runInProcess } from '../../client/in-process.ts'
import { builtProgram, startCluster } from '../../support/members.ts'

const KEYS = 3_000

test('the backup commands recover accidentally deleted keys', async () => {
  using authority = new Authority()
  const [own, root] = [authority.issue(), authority.issue({ commonName: 'root' })]
  const tls = { ca: authority.ca, cert: root.cert, key: root.key }
  await using cluster = await startCluster({
    size: 1,
    secure: { clients: true },
    flags: [
      `--cert-file=${own.certFile}`,
      `--key-file=${own.keyFile}`,
      `--trusted-ca-file=${authority.caFile}`,
      '--client-cert-auth',
    ],
    options: () => ({ tls }),
  })
  const { url } = cluster.members[0]!
  await using etcd = etcdClient({ endpoints: url, tls })
  await etcd.users.add({ name: 'root', password: null })
  await etcd.users.grantRole({ user: 'root', role: 'root' })
  await etcd.auth.enable()
  const path = (name: string): string => join(cluster.directory, name)
  await writeFile(path('key'), 'ab'.repeat(32))
  const keyFlag = `--encryption-key-file=${path('key')}`
  const as = ({ certFile, keyFile }: typeof root) => [
    `--endpoints=${url}`,
    `--cacert=${authority.caFile}`,
    `--cert=${certFile}`,
    `--key=${keyFile}`,
  ]
  const start = (...args: string[]) =>
    startProgram(process.execPath, [builtProgram('main'), 'backup', ...args, keyFlag, ...as(root)])
  const backup = (name: string, ...args: string[]) =>
    runInProcess(['backup', name, `--from=${path('archive')}`, keyFlag, ...args])
  const count = async () => (await etcd.range({ prefix: 'a/' }, { limit: 1 })).count
  const untilUpToDate = () =>
    until('the status says so', async () =>
      (await runInProcess(['status', ...as(root)])).stdout.includes('Backup: up to date'),
    )

  const refused = await runInProcess(['backup', 'run', `--to=${path('archive')}`, ...as(own)])
  expect(refused).toMatchObject({
    code: 1,
    stderr: expect.stringMatching(/permission denied|user name not found/),
  })
  const agent = start('run', `--to=${path('archive')}`, '--interval=50ms', '--keep=1d12h')
  await untilUpToDate()
  let revision = 0
  for (let at = 0; at < KEYS; at += 100) {
    const success = Array.from({ length: 100 }, (_, i) => ({ put: `a/${at + i}`, value: 'v' }))
    ;({ revision } = await etcd.txn({ success }))
  }
  await etcd.delete({ prefix: 'a/' })
  agent.child.kill('SIGTERM')
  expect((await agent.ended).code).toBe(0)
  expect((await runInProcess(['status', ...as(root)])).stdout).toContain(
    'No backup agent is running',
  )

  const putBack = [`--revision=${revision}`, '--prefix=a/']
  const preview = await backup('put-back', ...putBack, '--limit=1', ...as(root))
  expect(preview.stdout).toBe(
    'create "a/0"\ncreate 2,999 more\nkeys: 3,000 to create, 0 to change, 0 to delete\n',
  )
  expect(await count()).toBe(0)
  const killed = start('put-back', `--from=${path('archive')}`, ...putBack, '--yes')
  await until('it has begun', async () => (await count()) > 0)
  killed.child.kill('SIGKILL')
  await killed.ended
  expect((await backup('put-back', ...putBack, '--yes', ...as(root))).code).toBe(0)
  expect(await count()).toBe(KEYS)

  const restored = await backup(
    'restore',
    `--revision=${revision}`,
    `--embedded-dir=${path('embedded')}`,
  )
  expect(restored.stderr).toMatch(
    new RegExp(`^recovery point: 2\\d{3}-.*, revision ${revision}, in timeline`),
  )
  await using embedded = await startEmbedded({ location: path('embedded'), log() {} })
  await expect(embedded.client.get('a/0')).rejects.toThrow('user name is empty')
  for (const taken of [
    `--data-dir=${cluster.members[0]!.plan.dataDir}`,
    `--embedded-dir=${path('embedded')}`,
    `--snapshot=${path('key')}`,
  ])
    expect((await backup('restore', taken)).code).toBe(1)

  expect(await backup('verify')).toMatchObject({ code: 0, stderr: 'all files are intact\n' })
  const names = (await readdir(path('archive'), { recursive: true })).filter((name) =>
    name.endsWith('.changes'),
  )
  await writeFile(join(path('archive'), names.sort().at(-1)!), 'damaged')
  expect(await backup('verify')).toMatchObject({
    code: 1,
    stderr: expect.stringContaining(names.at(-1)!),
  })
  const failed = await backup('restore', `--data-dir=${path('new')}`)
  expect(failed).toMatchObject({
    code: 1,
    stderr: expect.stringMatching(
      /is corrupt.*\nNothing was restored.*\n {2}--timeline \S+ --revision \d+\n$/,
    ),
  })
  await expect(rm(path('new'), { recursive: true })).rejects.toThrow('ENOENT')
})

test('put-back previews affected schedules, and restore writes through a dangling link', async () => {
  await using cluster = await startCluster({ size: 1 })
  const { url } = cluster.members[0]!
  await using etcd = etcdClient({ endpoints: url })
  const path = (name: string) => join(cluster.directory, name)
  const run = (...args: string[]) => runInProcess(['backup', ...args, `--from=${path('archive')}`])
  await using agent = await startBackup(etcd, { to: path('archive'), intervalMs: 50, log() {} })
  await agent.saved()
  const { revision } = await etcd.put('app/report.cursor', '2026-12-01T00:00:00.000Z passed 7')
  for (const name of ['app/report', 'mail'])
    await etcd.put(`${name}.cursor`, '2026-12-02T00:00:00.000Z passed 7')
  const flags = [`--endpoints=${url}`, '--prefix=app/', `--revision=${revision}`, '--yes']
  expect((await run('put-back', ...flags)).stdout).toMatch(
    /^schedule "app\/report" is rewound: .*\nschedule "mail" is outside the prefix: /m,
  )

  await symlink(path('target'), path('link'))
  expect(await run('restore', `--snapshot=${path('link')}`)).toMatchObject({ code: 0 })
  expect((await stat(path('target'))).size).toBeGreaterThan(0)
})

test('an in-place restore can be undone only while the backup agent is running', async () => {
  await using cluster = await startCluster({ size: 1 })
  const { url } = cluster.members[0]!
  await using etcd = etcdClient({ endpoints: url })
  const to = join(cluster.directory, 'archive')
  const run = (...args: string[]) => runInProcess(['backup', ...args, `--endpoints=${url}`])
  const putBack = (...args: string[]) =>
    run('put-back', `--from=${to}`, '--prefix=k', '--yes', ...args)
  const read = async () => (await etcd.get('k'))?.text
  await using agent = await startBackup(etcd, { to, intervalMs: 50, log() {} })
  await agent.saved()
  expect(await run('full')).toMatchObject({ code: 0 })

  const { revision } = await etcd.put('k', 'first')
  await etcd.put('k', 'second')
  const [, undo] = /To undo it, use (.*)/.exec((await putBack(`--revision=${revision}`)).stderr)!
  expect(await read()).toBe('first')
  await putBack(...undo!.split(' '))
  expect(await read()).toBe('second')

  await agent.close()
  await etcd.put('k', 'unsaved')
  const at = `--at=${new Date(Date.now() + 1_000).toISOString()}`
  expect(await putBack(at)).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('--allow-stale'),
  })
  expect(await read()).toBe('unsaved')
  expect((await putBack(at, '--allow-stale')).stderr).toMatch(/irreversible.*No undo is available/s)
  expect(await read()).toBe('second')
  expect(await run('full')).toMatchObject({ code: 1 })
  const verify = (age: string) =>
    runInProcess(['backup', 'verify', `--from=${to}`, `--max-age=${age}`])
  expect([(await verify('1d')).code, (await verify('1ms')).code]).toEqual([0, 1])
})
