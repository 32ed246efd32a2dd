import { simulate } from '@coracle/simulator'
import { expect, test } from 'vitest'
import { kvWorkload } from '../src/kv-workload.ts'

test.each([50_000_623, 50_005_943, 50_008_426, 50_017_590])(
  'a leader that stalls during a snapshot transfer does not block its successor: seed %i',
  async (seed) => {
    expect((await simulate({ seed, workload: kvWorkload() })).violation).toBeNull()
  },
  120_000,
)
