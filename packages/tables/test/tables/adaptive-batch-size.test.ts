import { expect, test } from 'vitest'
import type { Store } from '../../src/commit/store.ts'
import { AdaptiveBatchSize } from '../../src/tables/adaptive-batch-size.ts'

/** Returns a function that runs batches with the given costs, and returns their sizes. */
function startBatches(): (count: number, commitMs: number, rowMs: number) => Promise<number[]> {
  let now = 0
  const batchSize = new AdaptiveBatchSize({ clock: { now: () => now }, maxTxnOps: 10_000 } as Store)
  return async (count, commitMs, rowMs) => {
    const sizes: number[] = []
    while (sizes.length < count)
      await batchSize.step(async (begin) => {
        const rows = begin()
        now += commitMs + rows * rowMs
        sizes.push(rows)
      })
    return sizes
  }
}

const mean = (sizes: number[]): number => sizes.reduce((sum, size) => sum + size) / sizes.length

// At 48 ms, a batch of a few rows still fits the old budget, so the size never falls to one.
test.each([48, 100, 1_000])(
  'the batch size recovers after commit latency rises to %i ms',
  async (commitMs) => {
    const [slowed, steady] = [startBatches(), startBatches()]
    await slowed(10, 5, 0.5)
    for (const run of [slowed, steady]) await run(30, commitMs, 0.5)
    const expected = mean(await steady(100, commitMs, 0.5))
    expect(mean(await slowed(100, commitMs, 0.5))).toBeGreaterThan(0.9 * expected)
  },
)

test('batches stay within the time budget during a long scan', async () => {
  expect(Math.max(...(await startBatches()(1_000, 5, 1)))).toBeLessThanOrEqual(45)
})

test('batches shrink again after commit latency falls', async () => {
  const run = startBatches()
  await run(50, 1_000, 1)
  await run(40, 5, 1)
  expect(Math.max(...(await run(50, 5, 1)))).toBeLessThanOrEqual(45)
})
