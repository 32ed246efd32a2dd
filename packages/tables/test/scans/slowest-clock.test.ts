/** Tests the deletion of expired rows by processes whose clocks differ. */
import { pretendFull } from '@coracle/test-fixtures/tables'
import { expect, test } from 'vitest'
import { table } from '../../src/index.ts'
import { type Bench, startBench } from '../support/virtual.ts'

const TABLES = { rooms: table({ expiresAt: 'until' }) }
const HOUR_MS = 3_600_000

const countKeys = async ({ cluster }: Bench, prefix = 'db/rooms/') =>
  (await cluster.admin.client.range({ prefix }, { countOnly: true })).count

/** Starts a process that is two hours ahead and does the cleanup, and one that stores a row for an hour. */
async function startSkewed() {
  const bench = await startBench()
  const fast = bench.open(TABLES)
  fast.link.skewMs = 2 * HOUR_MS
  await bench.clock.sleep(2_000)
  const slow = bench.open(TABLES)
  await slow.transaction(({ rooms }) => rooms.put('live', { until: HOUR_MS }))
  return { bench, fast, slow }
}

test('a fast clock deletes only the rows that have expired for every process', async () => {
  const { bench, slow } = await startSkewed()
  await slow.transaction(({ rooms }) => rooms.put('brief', { until: 200_000 }))
  await bench.clock.sleep(197_000 - bench.clock.now)
  expect(await countKeys(bench)).toBe(2)
  await bench.clock.sleep(5_000)
  expect([await countKeys(bench), await countKeys(bench, 'db/.clocks/')]).toEqual([1, 2])
  expect(bench.reported).toEqual([expect.stringContaining('check the clocks')])
})

test('a process that has closed its database no longer delays the cleanup', async () => {
  const { bench, slow } = await startSkewed()
  await slow.close()
  await bench.clock.sleep(2_000)
  expect(await countKeys(bench)).toBe(0)
})

test('a crashed process delays the cleanup for at most three minutes', async () => {
  const { bench, slow } = await startSkewed()
  slow.link.isAlive = false
  await bench.clock.sleep(183_000)
  expect(await countKeys(bench)).toBe(0)
})

test('live rows are kept while a full store lets no process publish its time', async () => {
  const { bench } = await startSkewed()
  await using _ = await pretendFull(bench.cluster.admin.client)
  await bench.clock.sleep(190_000)
  expect([await countKeys(bench), await countKeys(bench, 'db/.clocks/')]).toEqual([1, 2])
})

test('a fast process that starts in a full store keeps the live rows of a running one', async () => {
  const bench = await startBench()
  await bench.open(TABLES).transaction(({ rooms }) => rooms.put('live', { until: HOUR_MS }))
  await bench.clock.sleep(2_000)
  await using _ = await pretendFull(bench.cluster.admin.client)
  await bench.clock.sleep(190_000)
  bench.open(TABLES).link.skewMs = 2 * HOUR_MS
  await bench.clock.sleep(5_000)
  expect(await countKeys(bench)).toBe(1)
})

type Process = Awaited<ReturnType<typeof startSkewed>>['slow']

test.each<[string, (slow: Process) => unknown, number]>([
  ['has closed its database', (slow) => slow.close(), 2_000],
  ['has crashed', (slow) => (slow.link.isAlive = false), 183_000],
  ['has had its clock corrected', (slow) => (slow.link.skewMs = 2 * HOUR_MS), 183_000],
])('a full store is cleaned up after the slow process %s', async (_name, end, delayMs) => {
  const { bench, slow } = await startSkewed()
  await using _ = await pretendFull(bench.cluster.admin.client)
  await bench.clock.sleep(70_000)
  await end(slow)
  await bench.clock.sleep(delayMs)
  expect(await countKeys(bench)).toBe(0)
})

test('the cleanup follows clocks that are set together, and reports nothing', async () => {
  const bench = await startBench()
  const processes = [bench.open(TABLES), bench.open(TABLES)]
  await processes[0]!.transaction(({ rooms }) => rooms.put('live', { until: HOUR_MS }))
  await bench.clock.sleep(10_000)
  for (const { link } of processes) link.skewMs = 2 * HOUR_MS
  await bench.clock.sleep(3_000)
  expect(await countKeys(bench)).toBe(0)
  await bench.clock.sleep(10_000)
  expect(bench.reported).toEqual([])
})

test('a time that was copied without its lease does not delay the cleanup', async () => {
  const bench = await startBench()
  await bench.cluster.admin.client.put('db/.clocks/1', '0')
  await bench.open(TABLES).transaction(({ rooms }) => rooms.put('brief', { until: 5_000 }))
  await bench.clock.sleep(7_000)
  expect(await countKeys(bench)).toBe(0)
})

test('a long pass of a fast process stops once a correct process starts', async () => {
  const bench = await startBench()
  const writer = bench.open(TABLES)
  for (let from = 0; from < 400; from += 20)
    await writer.transaction(({ rooms }) => {
      for (let id = from; id < from + 20; id++) rooms.put(String(id), { until: HOUR_MS })
    })
  await writer.close()
  bench.open(TABLES, { delayMs: 200 }).link.skewMs = 2 * HOUR_MS
  while ((await countKeys(bench)) === 400) await bench.clock.sleep(100)
  bench.open(TABLES)
  await bench.clock.sleep(60_000)
  expect(await countKeys(bench)).toBeGreaterThan(300)
})
