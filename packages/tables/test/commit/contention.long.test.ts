/** Tests that starvation prevention delays other transactions only for a bounded time. */
import { expect, test } from 'vitest'
import { type OpenDatabase, table } from '../../src/index.ts'
import { range, toCode } from '../support/server.ts'
import { type Bench, startBench } from '../support/virtual.ts'

const TABLES = { counts: table<number>() }

function increment(
  db: OpenDatabase<typeof TABLES>,
  key: string,
  work?: () => Promise<unknown>,
): Promise<void> {
  return db.transaction(
    async ({ counts }) => {
      const count = (await counts.get(key)) ?? 0
      await work?.()
      counts.put(key, count + 1)
    },
    { nested: false },
  )
}

function createLimiter(slots: number): (task: () => Promise<void>) => Promise<void> {
  const waiting: (() => void)[] = []
  let running = 0
  return async (task) => {
    if (running === slots) await new Promise<void>((resolve) => waiting.push(resolve))
    else running++
    try {
      await task()
    } finally {
      if (waiting.length > 0) waiting.shift()!()
      else running--
    }
  }
}

/** Repeats an action until a time, and returns the longest duration of one action. */
async function repeat({ clock }: Bench, end: number, action: () => Promise<void>): Promise<number> {
  let longestMs = 0
  while (clock.now < end) {
    const began = clock.now
    await action()
    longestMs = Math.max(longestMs, clock.now - began)
  }
  return longestMs
}

test.for(['fast', 'slow'])(
  'a limiter shared by callbacks and %s writers does not deadlock',
  async (writers) => {
    const { clock, open } = await startBench()
    const db = open(TABLES, { timeoutMs: 5_000 })
    const limit = createLimiter(4)
    const callApi = () => clock.sleep(100)
    const pay = (key: string) => increment(db, key, () => limit(callApi))
    const refresh = (key: string) =>
      limit(() =>
        writers === 'slow' ? increment(db, key, callApi) : callApi().then(() => increment(db, key)),
      )
    const codes = await Promise.all(
      range(60).map(async (at) => {
        await clock.sleep(12 * at)
        return await toCode((at % 2 ? refresh : pay)(`${(at >> 1) % 5}`))
      }),
    )
    expect(new Set(codes)).toEqual(new Set(['resolved']))
    const rows = await db.read(({ counts }) => counts.list())
    expect(rows.map(({ value }) => value)).toEqual([12, 12, 12, 12, 12])
  },
)

test.for(['same', 'another'])(
  'a hung callback blocks a writer only briefly (process: %s)',
  async (which) => {
    const { clock, open } = await startBench()
    const db = open(TABLES)
    const rival = which === 'same' ? db : open(TABLES)
    let blockedMs: number | undefined
    // A reservation affects other processes from the third attempt.
    let conflicts = which === 'same' ? 1 : 2
    await increment(db, 'hot', async () => {
      await clock.sleep(100)
      if (blockedMs !== undefined) return
      const began = clock.now
      await increment(rival, 'hot')
      if (conflicts-- === 0) blockedMs = clock.now - began
    })
    expect(blockedMs).toBeGreaterThan(1_000)
    expect(blockedMs).toBeLessThan(1_500)
  },
)

test.for([
  ['always takes 6 s', 6_000],
  ['slows down from 0.1 s to 6 s', 100],
] as const)('frequent writers do not starve a callback that %s', async ([, firstMs]) => {
  const { clock, open } = await startBench()
  const db = open(TABLES)
  let attempts = 0
  let code: string | undefined
  const work = () => clock.sleep(attempts++ === 0 ? firstMs : 6_000)
  const slow = toCode(increment(db, 'hot', work)).then((result) => (code = result))
  const write = async (): Promise<void> => {
    if (code !== undefined) return
    await increment(db, 'hot')
    await clock.sleep(200)
    await write()
  }
  await Promise.all([slow, write()])
  expect(code).toBe('resolved')
})

test.for(['same', 'another'])(
  'an overdue callback does not let writers starve a transaction on another row (process: %s)',
  async (which) => {
    const bench = await startBench()
    const { clock, open } = bench
    const db = open(TABLES)
    const writer = which === 'same' ? db : open(TABLES)
    // The second attempt holds a reservation, and becomes overdue.
    let otherAttempts = 0
    await increment(writer, 'other', async () => {
      await clock.sleep(otherAttempts === 1 ? 1_600 : 100)
      if (otherAttempts++ === 0) await increment(writer, 'other')
    })
    const writes = repeat(bench, clock.now + 2_000, () =>
      increment(writer, 'hot').then(() => clock.sleep(100)),
    )
    let attempts = 0
    // Each attempt is slightly slower than the previous attempt, which must not count as a hang.
    await increment(db, 'hot', () => clock.sleep(300 + 10 * attempts++))
    await writes
    expect(attempts).toBeLessThanOrEqual(3)
  },
)

test('a hot row delays unrelated writes for a bounded time at a 250 ms round trip', async () => {
  const bench = await startBench()
  const processes = range(5).map(() => bench.open(TABLES, { delayMs: 125 }))
  const end = bench.clock.now + 15_000
  const hot = processes.flatMap((db) =>
    range(2).map(() => repeat(bench, end, () => increment(db, 'hot'))),
  )
  const unrelated = processes.map((db, at) => repeat(bench, end, () => increment(db, `${at}`)))
  await Promise.all([...hot, ...unrelated])
  expect(Math.max(...(await Promise.all(unrelated)))).toBeLessThan(6_500)
})
