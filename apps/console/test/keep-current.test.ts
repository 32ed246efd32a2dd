import { expect, onTestFinished, test, vi } from 'vitest'
import { keepCurrent, type QueryOptions, reportChanges } from '../src/data/keep-current.ts'

/** Counts how often a two-second query is fetched in one minute while keys change continuously. */
async function readsOf(options: QueryOptions): Promise<number> {
  vi.useFakeTimers()
  vi.stubGlobal('document', { hidden: false })
  onTestFinished(() => {
    vi.useRealTimers().unstubAllGlobals()
  })
  const read = vi.fn<() => Promise<void>>(
    () => new Promise((resolve) => setTimeout(resolve, 2_000)),
  )
  const stop = keepCurrent(read, options, () => {})
  setInterval(() => reportChanges(['a/b']), 100)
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
