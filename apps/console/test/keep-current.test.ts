import { expect, onTestFinished, test, vi } from 'vitest'
import { keepCurrent, type QueryOptions, reportChanges } from '../src/data/keep-current.ts'

/** Counts how often a two-second query is fetched in one minute while keys change continuously. */
async function readsOf(options: QueryOptions, changed = 'a/b'): Promise<number> {
  vi.useFakeTimers()
  vi.stubGlobal('document', { hidden: false })
  onTestFinished(() => {
    vi.useRealTimers().unstubAllGlobals()
  })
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
  [{ below: 'a/' }, 5],
  [{ everyMs: 1_000 }, 5],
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
    expect(await readsOf({ below }, key)).toBe(5)
  },
)

test('an escaped backslash does not start another escape sequence', async () => {
  expect(await readsOf({ below: String.raw`\\x41` }, String.raw`\\A`)).toBe(1)
})
