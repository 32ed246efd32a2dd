/**
 * Tests malformed data written by external tools. Errors must name the affected key, and workers
 * must keep running.
 */
import { until } from '@coracle/tooling-test-support'
import { expect, test } from 'vitest'
import { queue, table, type WorkOptions } from '../../src/index.ts'
import { useServer } from '../support/server.ts'

const server = useServer()
const TABLES = {
  users: table({ indexes: { byName: { on: ['name'], unique: true } } }),
  jobs: queue<string>(),
}
const JOB = '{"id":"x","payload":"foreign","attempts":0}'

/** Writes Latin-1 bytes, so `\x80` produces invalid UTF-8. */
async function putBytes(key: string, value: string): Promise<void> {
  await server.etcd.put(Buffer.from(key, 'latin1'), Buffer.from(value, 'latin1'))
}

function naming(key: string): object {
  return { code: 'UNREADABLE', message: expect.stringContaining(`key ${key} `) }
}

/** Adds a job, drains the queue and returns the processed payloads. */
async function drain(options: WorkOptions = {}): Promise<string[]> {
  await using db = server.open(TABLES)
  const handled: string[] = []
  await db.transaction(({ jobs }) => jobs.add('own'))
  await Promise.race([
    db.work('jobs', (payload) => handled.push(payload), options),
    until(async () => (await server.etcd.range({ prefix: 'db/jobs/' })).pairs.length === 0),
  ])
  return handled
}

test.each([
  ['db/jobs/#a1 \x80', JOB, 'db/jobs/#a1 \\x80', JOB],
  ['db/jobs/\xc3', 'text', 'db/jobs/\\xc3', 'text'],
  ['db/jobs.claims/\x80', 'text', 'db/jobs.claims/\\x80', 'text'],
  ['db/jobs/x', JOB, 'db/jobs/x', JOB],
  ['db/jobs/#a1 x', JOB.replace('g', '\x80'), 'db/jobs/#a1 x', JOB.replace('g', '\\x80')],
  ['db/jobs/#a1 x', JOB.replace('0', '0.5'), 'db/jobs/#a1 x', JOB.replace('0', '0.5')],
  ['db/jobs/#a1 x', JOB.replace('x', '\\ud800'), 'db/jobs/#a1 x', JOB.replace('x', '\\ud800')],
])(
  'moves a malformed queue entry to the dead-letter queue (key: %j, value: %j)',
  async (key, value, name, payload) => {
    await putBytes(key, value)
    expect(await drain()).toEqual(['own'])
    expect(server.reported).toMatchObject([{ cause: naming(name) }])
    expect(await server.open(TABLES).read(({ jobs }) => jobs.listDead())).toMatchObject([
      { payload, attempts: 0, error: expect.stringContaining(name) },
    ])
  },
)

test('runs both jobs if two jobs have the same id', async () => {
  for (const due of [1, 2]) await putBytes(`db/jobs/#a${due} x`, JOB)
  expect((await drain({ concurrency: 3 })).sort()).toEqual(['foreign', 'foreign', 'own'])
})

test('a worker ignores a job claim that has no lease', async () => {
  await putBytes('db/jobs/#a1 x', JOB)
  await putBytes('db/jobs.claims/x', '1f')
  expect(await drain()).toEqual(['foreign', 'own'])
})

test('a worker pauses until a corrupt catalog is repaired', async () => {
  const db = server.open({ jobs: TABLES.jobs })
  const handled: string[] = []
  await putBytes('db/.catalog', 'text')
  await putBytes('db/jobs/#a1 x', JOB)
  const working = db.work('jobs', (payload) => handled.push(payload)).catch((error) => error)
  await until(() => server.reported.length > 0)
  expect(server.reported).toMatchObject([{ cause: naming('db/.catalog') }])
  expect(handled).toEqual([])
  await server.etcd.delete('db/.catalog')
  await until(async () => (await server.etcd.get('db/jobs/#a1 x')) === null)
  await putBytes('db/.catalog', '{"format":3,"indexes":[]}')
  await putBytes('db/jobs/#a1 x', JOB)
  expect(await working).toMatchObject({ code: 'INCOMPATIBLE' })
  expect(handled).toEqual(['foreign'])
})

test.each([
  ['db/users/\x80', '{}', 'db/users/\\x80', 'rows'],
  ['db/users/ada', '{"name":"\x80"}', 'db/users/ada', 'rows'],
  ['db/users/ada', '{"name":1e999}', 'db/users/ada', 'entries'],
  ['db/users.byName/\x80', '"ada"', 'db/users.byName/\\x80', 'entries'],
  ['db/users.byName/Ada', 'null', 'db/users.byName/Ada', 'entries'],
  ['db/users.byName/Bob', '{}', 'db/users.byName/Bob', 'put'],
  ['db/jobs/\x80', JOB, 'db/jobs/\\x80', 'jobs'],
  ['db/jobs.dead/\x80', JOB, 'db/jobs.dead/\\x80', 'dead'],
  ['db/.results/once', 'null', 'db/.results/once', 'put'],
] as const)(
  'the error for malformed data includes the affected key (key: %j, value: %j)',
  async (key, value, name, use) => {
    const db = server.open(TABLES)
    await db.transaction(({ users }) => users.put('ada', { name: 'Ada' }))
    await putBytes(key, value)
    const transaction = db.transaction(
      async ({ users, jobs }) => {
        if (use === 'rows') await users.list()
        if (use === 'entries') await users.byName.list()
        if (use === 'jobs') await jobs.list()
        if (use === 'dead') await jobs.listDead()
        users.put('bob', { name: 'Bob' })
      },
      { idempotencyKey: 'once' },
    )
    await expect(transaction).rejects.toMatchObject(naming(name))
  },
)

test('a non-UTF-8 key blocks the index backfill but not other operations', async () => {
  await putBytes('db/users/\x80', '{}')
  const db = server.open(TABLES)
  await expect(db.ready()).rejects.toMatchObject(naming('db/users/\\x80'))
  expect(await drain()).toEqual(['own'])
  await server.etcd.delete(Buffer.from('db/users/\x80', 'latin1'))
  await db.ready()
})
