import { simulate } from '@coracle/simulator'
import { expect, test } from 'vitest'
import { kvWorkload } from '../src/kv-workload.ts'

// These failed while the engine kept distances between revisions in 32 bits.
test.each([10, 16, 49, 51])(
  'the store survives jumps of its revision: seed %i',
  async (seed) => {
    const { violation } = await simulate({ seed, workload: kvWorkload() })
    expect(violation).toBeNull()
  },
  60_000,
)
