import { expect, test } from 'vitest'
import { MISTAKES } from '../src/replicas/bank.ts'
import { simulateMistakes } from '../src/replicas/mistakes.ts'
import { simulateReplicas } from '../src/replicas/simulate.ts'

test('replicas keep their properties in every scenario', async () => {
  const scenarios = new Set<unknown>()
  for (let seed = 1; seed <= 20; seed++) {
    const { violation, plan } = await simulateReplicas({ seed, traceLines: 0 })
    expect(violation, `pnpm sim --machine replica --seed ${seed}`).toBeNull()
    scenarios.add(Reflect.get(plan, 'scenario'))
  }
  expect(scenarios.size).toBe(5)
})

test('the successor of a member that is removed after the faults reaches the final state', async () => {
  for (const seed of [2_361, 7_888])
    expect((await simulateReplicas({ seed, traceLines: 0 })).violation).toBeNull()
})

test('a seed replays', async () => {
  const run = () => simulateReplicas({ seed: 2, traceLines: 100 })
  expect(await run()).toEqual(await run())
})

test('replicas come through every mistake of their developer', async () => {
  const left = new Set<unknown>(MISTAKES)
  for (let seed = 1; left.size > 0; seed++) {
    const { violation, plan } = await simulateMistakes({ seed, traceLines: 0 })
    expect(violation, `pnpm sim --machine mistakes --seed ${seed}`).toBeNull()
    left.delete(Reflect.get(plan, 'mistake'))
  }
})

test('if all replicas refuse the mended code, the way out in their message works', async () => {
  const { violation, coverage } = await simulateMistakes({ seed: 1313, traceLines: 0 })
  expect(violation).toBeNull()
  expect(coverage).toHaveProperty(['scenario: the way out of a refusal'])
})
