import { scaled } from '@coracle/tooling-vitest/long'
import { expect, test } from 'vitest'
import { simulateCore } from '../src/core/simulate.ts'

test.each(scaled([2], [2, 5, 8, 10]))(
  'the simulation of the core packages is deterministic (seed %i)',
  async (seed) => {
    const run = () => simulateCore({ seed, traceLines: 100 })
    expect(await run()).toEqual(await run())
  },
)
