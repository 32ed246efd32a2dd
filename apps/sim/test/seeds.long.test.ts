/** Runs more seeds and longer simulations than the quick tests. */
import { expect, test } from 'vitest'
import { simulateLiveness } from '../src/liveness/simulate.ts'
import { simulateOperator } from '../src/operator/simulate.ts'
import { MISTAKES } from '../src/replicas/bank.ts'
import { simulateMistakes } from '../src/replicas/mistakes.ts'
import { simulateReplicas } from '../src/replicas/simulate.ts'
import { SCENARIOS } from '../src/server/scenarios.ts'
import { simulateServer } from '../src/server/simulate.ts'

test('replica invariants hold in every scenario', async () => {
  const scenarios = new Set<unknown>()
  for (let seed = 1; seed <= 20; seed++) {
    const { violation, plan } = await simulateReplicas({ seed, traceLines: 0 })
    expect(violation, `pnpm sim --machine replica --seed ${seed}`).toBeNull()
    scenarios.add(Reflect.get(plan, 'scenario'))
  }
  expect(scenarios.size).toBe(5)
})

test('replicas recover from every kind of application bug', async () => {
  const left = new Set<unknown>(MISTAKES)
  for (let seed = 1; left.size > 0; seed++) {
    const { violation, plan } = await simulateMistakes({ seed, traceLines: 0 })
    expect(violation, `pnpm sim --machine mistakes --seed ${seed}`).toBeNull()
    left.delete(Reflect.get(plan, 'mistake'))
  }
})

test('cluster invariants hold during rollouts, outages and operator errors', async () => {
  for (let seed = 1; seed <= 20; seed++) {
    const { violation } = await simulateOperator({ seed, traceLines: 0 })
    expect(violation, `pnpm sim --machine operator --seed ${seed}`).toBeNull()
  }
})

test('server invariants hold in every scenario', async () => {
  const left = new Set(Object.keys(SCENARIOS).map((name) => `scenario: ${name}`))
  for (let seed = 1; left.size > 0; seed++) {
    const { violation, coverage } = await simulateServer({ seed, traceLines: 0 })
    expect(violation, `pnpm sim --machine server --seed ${seed}`).toBeNull()
    for (const name of Object.keys(coverage)) left.delete(name)
  }
})

test.each(Array.from({ length: 60 }, (_, at) => at + 1))(
  'a healthy majority keeps serving requests under sustained load (seed %i)',
  async (seed) => {
    const { violation } = await simulateLiveness({ seed, traceLines: 0 })
    expect(violation, `pnpm sim --machine liveness --seed ${seed}`).toBeNull()
  },
)
