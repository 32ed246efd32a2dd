/** Tests the validation of expiry times that have the wrong unit or format. */
import { expect, test } from 'vitest'
import { encodeKey } from '../../src/format/keys.ts'
import { table } from '../../src/index.ts'
import { range, toCode } from '../support/server.ts'
import { type Bench, startBench } from '../support/virtual.ts'

const NOW = Date.UTC(2030, 0)
const SECONDS = NOW / 1_000 + 3_600
const SENTINELS = [0, 1, -1, '0001-01-01T00:00:00Z']
const TABLES = { tokens: table({ expiresAt: 'exp' }) }

function openIn2030({ open }: Bench) {
  const db = open(TABLES)
  db.link.skewMs = NOW
  return db
}

test.each([
  ...[NOW, null, '9999-12-31T23:59:59Z'].map((exp) => [exp, 'resolved']),
  ...[...SENTINELS, 3_600, NOW * 1_000].map((exp) => [exp, 'TypeError']),
  ...[SECONDS, 253_402_300_799, new Date(SECONDS).toISOString()].map((exp) => [exp, 'TypeError']),
])("put() validates a row's expiry time (%s)", async (exp, expected) => {
  const db = openIn2030(await startBench())
  expect(await toCode(db.transaction(({ tokens }) => tokens.put('a', { exp })))).toBe(expected)
})

test('put() accepts small timestamps when a fake clock starts at 0', async () => {
  const db = (await startBench()).open(TABLES)
  for (const exp of [5_000, SECONDS])
    expect(await toCode(db.transaction(({ tokens }) => tokens.put('a', { exp })))).toBe('resolved')
})

test.each(
  [false, true].flatMap((isReady) => [
    { isReady, exp: SECONDS },
    { isReady, exp: '2020-01-31T12:00:00' },
  ]),
)(
  'ready() rejects if an existing row has an invalid expiry time (%j)',
  async ({ isReady, exp }) => {
    const bench = await startBench()
    if (isReady) {
      await using earlier = openIn2030(bench)
      await earlier.ready()
    }
    const { client } = bench.cluster.admin
    for (const [key, time] of Object.entries({ a: NOW, b: NOW, c: NOW, d: NOW, invalid: exp })) {
      await client.put(`db/tokens/${key}`, JSON.stringify({ exp: time }))
      if (isReady && typeof time === 'number')
        await client.put(`db/tokens._expiry/${encodeKey([time, key])}`, `"${key}"`)
    }
    const db = openIn2030(bench)
    await expect(db.ready()).rejects.toThrow('db/tokens/invalid has an invalid expiry time')
    await bench.clock.sleep(3_000)
    expect(await db.read(({ tokens }) => tokens.count())).toBe(1)
    expect(await db.each('tokens', {}, ({ tokens }, { key }) => tokens.put(key, {}))).toBe(1)
    await db.ready()
  },
)

test('stored expiry times are not revalidated on the next startup', async () => {
  const bench = await startBench()
  await bench
    .open({ tokens: table() })
    .transaction(({ tokens }) => range(9).forEach((at) => tokens.put(`${at}`, {})))
  await openIn2030(bench).ready()
  await bench.cluster.admin.client.put('db/tokens/0', '{"exp":"a scan would fail here"}')
  expect(await toCode(openIn2030(bench).ready())).toBe('resolved')
})

test.each(['a', '\x80'])(
  'ready() succeeds despite a corrupt row if the expiry index already exists',
  async (key) => {
    const bench = await startBench()
    await openIn2030(bench).ready()
    await bench.cluster.admin.client.put(Buffer.from(`db/tokens/${key}`, 'latin1'), '{')
    await openIn2030(bench).ready()
    expect(bench.reported).toEqual([expect.stringContaining('will be checked again')])
  },
)

/** Declares an expiry over a row with the given time, and over a row that has really expired. */
async function declareOver(exp: unknown) {
  const bench = await startBench()
  await bench.open({ tokens: table() }).transaction(({ tokens }) => {
    tokens.put('never', { exp })
    tokens.put('old', { exp: NOW - 1 })
  })
  const db = openIn2030(bench)
  const listStored = async () =>
    (await bench.cluster.admin.client.range({ prefix: 'db/tokens/' })).pairs.map(({ key }) =>
      Buffer.from(key).toString().slice('db/tokens/'.length),
    )
  return { ...bench, db, listStored }
}

test.each(SENTINELS)(
  'declaring an expiry keeps existing rows whose time may mean "never expires" (%j)',
  async (exp) => {
    const { db, open, clock, listStored } = await declareOver(exp)
    const undeclared = open({ tokens: table() })
    undeclared.link.skewMs = NOW
    expect(await db.read(({ tokens }) => tokens.get('never'))).toEqual({ exp })
    await expect(db.ready()).rejects.toThrow('db/tokens/never has an expiry time such as 0')
    await clock.sleep(3_000)
    expect(await listStored()).toEqual(['never'])
    expect(await undeclared.read(({ tokens }) => tokens.get('never'))).toEqual({ exp })
    await db.each('tokens', {}, ({ tokens }, { key }) => tokens.put(key, { exp: null }))
    await db.ready()
    expect(await listStored()).toEqual(['never'])
  },
)

test('ready() succeeds after an external tool corrects a sentinel expiry time', async () => {
  const { db, cluster } = await declareOver(0)
  expect(await toCode(db.ready())).toBe('UNREADABLE')
  await cluster.admin.client.put('db/tokens/never', '{}')
  expect(await toCode(db.ready())).toBe('resolved')
})

test('count() excludes expired rows while the expiry index is not ready', async () => {
  const { db } = await declareOver(0)
  expect(await db.read(({ tokens }) => tokens.count())).toBe(1)
})

test('put() rejects 0 in a process that does not declare expiresAt', async () => {
  const bench = await startBench()
  {
    await using declared = openIn2030(bench)
    await declared.ready()
  }
  const db = bench.open({ tokens: table() })
  db.link.skewMs = NOW
  await db.transaction(({ tokens }) => tokens.put('a', { exp: NOW }))
  await expect(db.transaction(({ tokens }) => tokens.put('a', { exp: 0 }))).rejects.toThrow(
    'such as 0',
  )
})

test('a sentinel that another process writes to a ready table expires, with a warning', async () => {
  const bench = await startBench()
  const db = openIn2030(bench)
  await db.ready()
  await bench.open({ tokens: table() }).transaction(({ tokens }) => tokens.put('a', { exp: 0 }))
  expect(await db.read(({ tokens }) => tokens.get('a'))).toBeUndefined()
  await bench.clock.sleep(3_000)
  expect(await db.read(({ tokens }) => tokens.count())).toBe(0)
  expect(bench.reported).toEqual([expect.stringContaining('such as 0')])
})

test.each(SENTINELS)('importRows() stops at a row with the expiry time %s', async (exp) => {
  const bench = await startBench()
  const db = openIn2030(bench)
  await db.ready()
  const undeclared = bench.open({ tokens: table() })
  undeclared.link.skewMs = NOW
  const lines = [null, exp].map(
    (time, at) => `{"key":"${at}","value":${JSON.stringify({ exp: time })}}\n`,
  )
  for (const replace of [false, true])
    for (const importRows of [db.importRows, undeclared.importRows])
      await expect(importRows('tokens', lines, { replace })).rejects.toMatchObject({
        line: 2,
        imported: 1,
      })
})
