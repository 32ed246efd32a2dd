/** Tests the validation of expiry times that have the wrong unit or format. */
import { expect, test } from 'vitest'
import { encodeKey } from '../src/format/keys.ts'
import { table } from '../src/index.ts'
import { range, toCode } from './support.ts'
import { type Bench, startBench } from './virtual.ts'

const NOW = Date.UTC(2030, 0)
const SECONDS = NOW / 1_000 + 3_600
const TABLES = { tokens: table({ expiresAt: 'exp' }) }

function openIn2030({ open }: Bench, strict = false) {
  const db = open(TABLES, { strict })
  db.link.skewMs = NOW
  return db
}

test.each([
  ...[NOW, 0, 1, -1, null, '9999-12-31T23:59:59Z'].map((exp) => [exp, 'resolved', 0, 'resolved']),
  ...[3_600, NOW * 1_000].map((exp) => [exp, 'resolved', 1, 'TypeError']),
  ...[SECONDS, 253_402_300_799, new Date(SECONDS).toISOString()].map((exp) => [
    exp,
    'TypeError',
    0,
    'TypeError',
  ]),
])("put() validates a row's expiry time (%s)", async (exp, ...expected) => {
  const bench = await startBench()
  const put = (strict: boolean) =>
    toCode(openIn2030(bench, strict).transaction(({ tokens }) => tokens.put('a', { exp })))
  expect([await put(false), bench.reported.length, await put(true)]).toEqual(expected)
})

test('strict mode accepts small timestamps when a fake clock starts at 0', async () => {
  const db = (await startBench()).open(TABLES, { strict: true })
  for (const exp of [5_000, SECONDS])
    expect(await toCode(db.transaction(({ tokens }) => tokens.put('a', { exp })))).toBe('resolved')
})

test.each(
  [false, true].flatMap((isReady) => [
    { isReady, exp: SECONDS, strict: false },
    { isReady, exp: '2020-01-31T12:00:00', strict: false },
    { isReady, exp: 3_600, strict: true },
  ]),
)(
  'ready() rejects if an existing row has an invalid expiry time (%j)',
  async ({ isReady, exp, strict }) => {
    const bench = await startBench()
    if (isReady) {
      await using earlier = openIn2030(bench)
      await earlier.ready()
    }
    const { client } = bench.cluster.admin
    for (const [key, time] of Object.entries({ a: 0, b: NOW, c: NOW, d: NOW, invalid: exp })) {
      await client.put(`db/tokens/${key}`, JSON.stringify({ exp: time }))
      if (isReady && typeof time === 'number')
        await client.put(`db/tokens._expiry/${encodeKey([time, key])}`, `"${key}"`)
    }
    const db = openIn2030(bench, strict)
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
