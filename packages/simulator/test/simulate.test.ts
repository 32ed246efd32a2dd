import { LONG } from '@coracle/tooling-vitest/long'
import { beforeAll, expect, test } from 'vitest'
import { type Report, simulate } from '../src/index.ts'

let report: Report
beforeAll(async () => {
  report = await simulate({ seed: 1 })
})

test('after a permanent quorum loss, one survivor is recovered as a new cluster', () => {
  const { violation, plan, coverage } = report
  expect(plan.losesQuorum).toBe(true)
  expect(coverage['fault: cluster recovered']).toBe(1)
  expect(violation).toBeNull()
})

test('is deterministic for a given seed', LONG, async () => {
  expect(await simulate({ seed: 1 })).toEqual(report)
})

test('rejects malformed options instead of reporting a violation', async () => {
  await expect(simulate(1 as never)).rejects.toThrow('options must be an object')
  await expect(simulate({ seed: 1, workload: {} as never })).rejects.toThrow(
    'workload.open must be',
  )
  await expect(simulate({ seed: 1, storage: {} as never })).rejects.toThrow(
    'storage must be a function',
  )
})

test('the seed must be a non-negative integer', async () => {
  await expect(simulate({ seed: 1.5 })).rejects.toThrow(RangeError)
  await expect(simulate({ seed: -1 })).rejects.toThrow(RangeError)
})
