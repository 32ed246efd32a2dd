import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startEmbedded } from '@coracle/embedded'
import { type EtcdClient, etcdClient } from '@coracle/etcd-client'
import { builtProgram, coracle, startCluster } from '@coracle/tooling-processes'
import { startProgram } from '@coracle/tooling-processes/program'
import { expect, onTestFinished, test } from 'vitest'
import { database, queue, table } from '../src/index.ts'

const tables = {
  users: table({ indexes: { byMail: { on: ['mail'], unique: true } } }),
  mails: queue(),
}

/** Sample application code that runs against both the embedded server and the cluster. */
async function signUp(etcd: EtcdClient, name: string, mail: string): Promise<string> {
  await using db = database(etcd, { prefix: 'app/', tables })
  return await db.transaction(({ users, mails }) => (users.put(name, { mail }), mails.add(mail)), {
    idempotencyKey: name,
  })
}

async function runCommand(...args: string[]): Promise<void> {
  const { ended } = startProgram(process.execPath, [builtProgram('main'), ...args])
  expect(await ended).toMatchObject({ code: 0 })
}

test('migrates tables from an embedded server to a cluster through backup and restore', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'coracle-test-'))
  onTestFinished(() => rm(directory, { recursive: true }))
  const file = join(directory, 'backup.db')
  await using embedded = await startEmbedded({
    location: join(directory, 'data'),
    listenClients: ['127.0.0.1:0'],
    log() {},
  })
  const id = await signUp(embedded.client, 'ada', 'ada@example.com')
  await runCommand('status', `--endpoints=${embedded.addresses[0]}`)
  await runCommand('snapshot', 'save', file, `--endpoints=${embedded.addresses[0]}`)

  await using cluster = await startCluster(coracle(), { size: 1 })
  const member = cluster.members[0]!
  await member.kill()
  const dataDir = `--data-dir=${join(directory, 'restored')}`
  await runCommand('snapshot', 'restore', file, dataDir)
  await member.restart({ flags: [dataDir] })

  await using etcd = etcdClient({ endpoints: member.address })
  expect(await signUp(etcd, 'ada', 'other@example.com')).toBe(id)
  await expect(signUp(etcd, 'eve', 'ada@example.com')).rejects.toMatchObject({
    code: 'UNIQUE_VIOLATION',
  })
  await using db = database(etcd, { prefix: 'app/', tables })
  expect(await db.read(({ mails }) => mails.list())).toMatchObject([{ id }])
})
