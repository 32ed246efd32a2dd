import { beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest'
import {
  keepCurrent,
  outdatedQueries,
  type Query,
  type QueryOptions,
  reportChanges,
  reportWatching,
} from '../src/data/keep-current.ts'

beforeEach(() => {
  vi.useFakeTimers()
  vi.stubGlobal('document', { hidden: false })
  reportWatching(true)
  return () => void vi.useRealTimers().unstubAllGlobals()
})

/** Counts how often a two-second query is fetched in one minute while keys change continuously. */
async function readsOf(options: QueryOptions, changed = 'a/b'): Promise<number> {
  const read = vi.fn<() => Promise<void>>(
    () => new Promise((resolve) => setTimeout(resolve, 2_000)),
  )
  const stop = keepCurrent(read, options, () => {})
  setInterval(() => reportChanges([changed]), 100)
  await vi.advanceTimersByTimeAsync(59_000)
  stop()
  return read.mock.calls.length
}

test.each<[QueryOptions, number]>([
  [{ below: 'a/' }, 7],
  [{ everyMs: 1_000 }, 7],
  [{ everyMs: 1_000, isCheap: true }, 20],
  [{ below: 'b/' }, 1],
])('a slow query with options %j is fetched %i times per minute', async (options, reads) => {
  expect(await readsOf(options)).toBe(reads)
})

test.each([
  ['a\\b', 'a\\\\b'],
  ['a\u00a0', String.raw`a\xc2\xa0`],
  ['a\u3000', String.raw`a\xe3\x80\x80`],
  ['a\u200d', String.raw`a\xe2\x80\x8d`],
  [String.raw`\x41\xC3`, 'Aé'],
])(
  'a query for the typed prefix %j is refetched when the server reports %j',
  async (below, key) => {
    expect(await readsOf({ below }, key)).toBe(7)
  },
)

test('an escaped backslash does not start another escape sequence', async () => {
  expect(await readsOf({ below: String.raw`\\x41` }, String.raw`\\A`)).toBe(1)
})

/** Follows the clock of a member, which responds with old data for half a second after a stall. */
function followMember(options: QueryOptions) {
  let shown: Query<number> = {}
  let [stalledAt, resumesAt, isDown] = [0, -Infinity, false]
  const read = async (): Promise<number> => {
    if (isDown) throw new TypeError('Failed to fetch')
    const waitMs = Math.max(10, resumesAt - performance.now())
    await new Promise((resolve) => setTimeout(resolve, waitMs))
    return performance.now() < resumesAt + 500 ? stalledAt : performance.now()
  }
  onTestFinished(keepCurrent(read, options, (query) => (shown = query)))
  setInterval(() => reportChanges(['a']), 100)
  return {
    shown: () => shown,
    setDown: (value: boolean) => (isDown = value),
    async stall(ms: number): Promise<number> {
      stalledAt = performance.now()
      resumesAt = stalledAt + ms
      await vi.advanceTimersByTimeAsync(ms - 1)
      return resumesAt
    },
  }
}

describe.each<QueryOptions>([
  { below: 'a' },
  { everyMs: 2_000 },
  { everyMs: 5_000 },
  { everyMs: 5_000, isCheap: true },
])('a query with options %j', (options) => {
  test('is marked as late during each stall, and catches up within two seconds', async () => {
    const member = followMember(options)
    await vi.advanceTimersByTimeAsync(1_000)
    for (let stalls = 0; stalls < 4; stalls++) {
      const resumedAt = await member.stall(12_000)
      expect(member.shown().isLate).toBe(true)
      expect(outdatedQueries.value).toBe(options.below ? 1 : 0)
      await vi.advanceTimersByTimeAsync(2_000)
      expect(member.shown().data).toBeGreaterThan(resumedAt)
      expect([member.shown().isLate, outdatedQueries.value]).toEqual([false, 0])
    }
  })

  test('catches up within two seconds of a restart', async () => {
    const member = followMember(options)
    await vi.advanceTimersByTimeAsync(1_000)
    member.setDown(true)
    await vi.advanceTimersByTimeAsync(12_000)
    expect(outdatedQueries.value).toBe(options.below ? 1 : 0)
    member.setDown(false)
    const restartedAt = performance.now()
    await vi.advanceTimersByTimeAsync(2_000)
    expect(member.shown().data).toBeGreaterThan(restartedAt)
  })
})

test('a slow query that is not polled runs once', async () => {
  expect(await readsOf({})).toBe(1)
})

test('a poll that waits two seconds for an unresponsive peer is not late', async () => {
  const shown: Query<void>[] = []
  const read = () => new Promise<void>((resolve) => setTimeout(resolve, 2_400))
  onTestFinished(keepCurrent(read, { everyMs: 1_500, isCheap: true }, (query) => shown.push(query)))
  await vi.advanceTimersByTimeAsync(20_000)
  expect(new Set(shown.map(({ isLate }) => isLate))).toEqual(new Set([false]))
})

test('a result from before the watch is outdated until it is refetched', async () => {
  reportWatching(false)
  followMember({ below: 'a' })
  await vi.advanceTimersByTimeAsync(100)
  reportWatching(true)
  expect(outdatedQueries.value).toBe(1)
  await vi.advanceTimersByTimeAsync(100)
  expect(outdatedQueries.value).toBe(0)
})

test('a read that waits for a quorum is retried when the watch becomes unresponsive', async () => {
  const read = vi.fn<() => Promise<number>>().mockReturnValueOnce(new Promise(() => {}))
  let shown: Query<number> = {}
  onTestFinished(keepCurrent(read.mockResolvedValue(1), { below: 'a' }, (query) => (shown = query)))
  reportWatching(false)
  await vi.advanceTimersByTimeAsync(1)
  expect(shown.data).toBe(1)
})

test('a slow query lags during its pause, but is not late', async () => {
  const shown: Query<number>[] = []
  const read = () => new Promise<number>((resolve) => setTimeout(resolve, 2_000, 1))
  onTestFinished(keepCurrent(read, { below: 'a' }, (query) => shown.push(query)))
  setInterval(() => reportChanges(['a']), 100)
  await vi.advanceTimersByTimeAsync(15_000)
  expect(outdatedQueries.value).toBe(1)
  await vi.advanceTimersByTimeAsync(30_000)
  expect(new Set(shown.map(({ isLate }) => isLate))).toEqual(new Set([false]))
})

test('a poll that keeps waiting for an unresponsive peer returns to its interval', async () => {
  expect(await readsOf({ everyMs: 5_000, isCheap: true })).toBeLessThan(12)
})
