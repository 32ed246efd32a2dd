import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { AppliedSizes } from '../../src/node/snapshots/applied-sizes.ts'

/** Generates batches of entry sizes. Each batch is applied in one call. */
const batches = fc.array(fc.array(fc.nat({ max: 1000 }), { minLength: 1, maxLength: 5 }), {
  maxLength: 200,
})
const START = 7

test('the log size after compaction is close to keepBytes', () => {
  fc.assert(
    fc.property(batches, fc.constantFrom(0, 1, 500, 5_000, 1 << 20), (applied, keepBytes) => {
      const sizes = new AppliedSizes(START)
      const entries: number[] = []
      let bytes = 0
      for (const batch of applied) {
        entries.push(...batch)
        bytes += batch.reduce((sum, size) => sum + size, 0)
        const now = { index: START + entries.length, bytes }
        sizes.note(now, keepBytes)
        const cut = sizes.cut(now, keepBytes)
        if (bytes <= keepBytes) {
          expect(cut).toBeLessThanOrEqual(START)
          continue
        }
        expect(cut).toBeGreaterThanOrEqual(START)
        expect(cut).toBeLessThanOrEqual(now.index)
        const left = entries.slice(cut - START).reduce((sum, size) => sum + size, 0)
        expect(left).toBeLessThanOrEqual(keepBytes)
        expect(left).toBeGreaterThanOrEqual(Math.min(keepBytes, bytes) * (63 / 64) - 5 * 1000)
      }
    }),
  )
})

test.each([
  [0, 0],
  [10, 10],
  [100, 910],
  [1_000, 1_000],
])(
  'after a restart at index 1000 and 10 entries of %d bytes, the log is cut at %d',
  (size, cut) => {
    const sizes = new AppliedSizes(1_000)
    expect(sizes.cut({ index: 1_010, bytes: 10 * size }, 10_000)).toBe(cut)
  },
)

test('AppliedSizes uses bounded memory as more entries are applied', () => {
  for (const [size, keepBytes] of [
    [0, 0],
    [1, 0],
    [0, 1000],
    [1, 1000],
    [5000, 1000],
  ] as const) {
    const sizes = new AppliedSizes(0)
    for (let count = 1; count <= 10_000; count++)
      sizes.note({ index: count, bytes: count * size }, keepBytes)
    expect(sizes.count).toBeLessThanOrEqual(66)
  }
})
