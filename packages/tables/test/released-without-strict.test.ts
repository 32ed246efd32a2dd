/** The fixture holds the keys that release 1.0 wrote without `strict`, for calls that now throw. */
import { expect, test } from 'vitest'
import { table } from '../src/index.ts'
import KEYS from './released-without-strict.json' with { type: 'json' }
import { startBench } from './support/virtual.ts'

const TABLES = {
  tokens: table({ expiresAt: 'exp' }),
  users: table({ indexes: { byMail: { on: ['mail'], unique: true } } }),
  counters: table<number>(),
}

async function upgrade() {
  const bench = await startBench()
  for (const [key, value] of Object.entries(KEYS)) await bench.cluster.admin.client.put(key, value)
  const db = bench.open(TABLES)
  db.link.skewMs = Date.UTC(2030, 0)
  await db.ready()
  return { ...bench, db }
}

test('rows with implausible expiry times are kept and reported, and can be corrected', async () => {
  const { db, clock, reported } = await upgrade()
  await clock.sleep(3_000)
  expect(await db.read(({ tokens }) => Promise.all([tokens.list(), tokens.count()]))).toEqual([
    [
      { key: 'duration', value: { exp: 3_600_000 } },
      { key: 'largest', value: { exp: Number.MAX_SAFE_INTEGER } },
      { key: 'microseconds', value: { exp: 1.9e15 } },
    ],
    3,
  ])
  expect(reported).toContainEqual(expect.stringContaining('rows of tokens never expire'))
  expect(await db.each('tokens', {}, ({ tokens }, { key }) => tokens.put(key, {}))).toBe(3)
})

test('a row that was expired with the time 0 stays expired', async () => {
  const { db } = await upgrade()
  expect(await db.read(({ tokens }) => tokens.get('revoked'))).toBeUndefined()
})

test('a row that does not fit its index can be read and corrected', async () => {
  const { db } = await upgrade()
  const mail = 'ada@example.com'
  expect(await db.read(({ users }) => users.get('ada'))).toEqual({ mail: [mail] })
  await db.transaction(({ users }) => users.put('ada', { mail }))
  expect(await db.read(({ users }) => users.byMail.get(mail))).toMatchObject({ key: 'ada' })
})

test.for(['string', 'array'])(
  'a migration that completed with an empty %s as its prefix does not run again without it',
  async (name) => {
    const { db } = await upgrade()
    expect(await db.each('counters', { name, once: true }, () => {})).toBe(0)
  },
)
