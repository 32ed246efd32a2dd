import { expect, test } from 'vitest'
import { median, middleRound, percentile } from '../src/statistics.ts'

test('percentiles sort samples numerically', () => {
  expect(median([100, 9, 20])).toBe(20)
  expect([0, 1].map((part) => percentile([100, 9, 20], part))).toEqual([9, 100])
})

test('reports the pair of measurements whose ratio is the median of all rounds', () => {
  const rounds = [
    [10, 10],
    [20, 5],
    [60, 30],
  ] as const
  expect(middleRound(rounds, (round) => round)).toMatchObject({ value: 60, theirs: 30, ratio: 2 })
})
