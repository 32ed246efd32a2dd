import { expect, test } from 'vitest'
import { interleave } from '../src/interleave.ts'
import { median, percentile, relativeTo, summarize } from '../src/statistics.ts'

test('percentiles sort samples numerically', () => {
  expect(median([100, 9, 20])).toBe(20)
  expect([0, 1].map((part) => percentile([100, 9, 20], part))).toEqual([9, 100])
})

test('the median of an even number of samples is the mean of the middle two', () => {
  expect(summarize([100, 9, 20, 10])).toEqual({ median: 15, min: 9, max: 100 })
})

test('ratios compare measurements from the same round', () => {
  const { ratios } = relativeTo('b', { a: [10, 20, 60], b: [10, 5, 30] })
  expect(ratios).toEqual({ 'a / b': [1, 4, 2] })
})

test('there are no ratios if the baseline was not measured', () => {
  expect(relativeTo('b', { a: [1] })).toEqual({ samples: { a: [1] }, ratios: {} })
})

test('interleaved rounds alternate the order of the systems', async () => {
  let step = 0
  const results = await interleave({ a: null, b: null, c: null }, 3, async () => step++)
  expect(results).toEqual({ a: [0, 5, 6], b: [1, 4, 7], c: [2, 3, 8] })
})
