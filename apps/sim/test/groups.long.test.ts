import { expect, test } from 'vitest'
import { simulateGroups } from '../src/groups/simulate.ts'

test.each([1, 2, 3])(
  'groups on the shared adapters survive the faults of seed %i',
  async (seed) => {
    const { violation } = await simulateGroups({ seed, traceLines: 0 })
    expect(violation, `pnpm sim --machine groups --seed ${seed}`).toBeNull()
  },
)
