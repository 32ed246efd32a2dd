import { expect, test } from 'vitest'
import { simulateCore } from '../src/core/simulate.ts'

test('the simulation of configuration mistakes is deterministic for a given seed', async () => {
  const run = () => simulateCore({ seed: 2, traceLines: 100 })
  expect(await run()).toEqual(await run())
})
