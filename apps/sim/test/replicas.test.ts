import { expect, test } from 'vitest'
import { simulateMistakes } from '../src/replicas/mistakes.ts'
import { simulateReplicas } from '../src/replicas/simulate.ts'

test('the successor of a member that is removed after the faults reaches the final state', async () => {
  for (const seed of [2_361, 7_888])
    expect((await simulateReplicas({ seed, traceLines: 0 })).violation).toBeNull()
})

test('a seed replays', async () => {
  const run = () => simulateReplicas({ seed: 2, traceLines: 100 })
  expect(await run()).toEqual(await run())
})

test('if all replicas refuse the mended code, the way out in their message works', async () => {
  let wasTaken = false
  for (let seed = 1; seed <= 300 && !wasTaken; seed += 1) {
    const { violation, coverage } = await simulateMistakes({ seed, traceLines: 0 })
    expect(violation).toBeNull()
    wasTaken = 'scenario: the way out of a refusal' in coverage
  }
  expect(wasTaken).toBe(true)
})
