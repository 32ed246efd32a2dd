import { expect, test } from 'vitest'
import { SCENARIOS } from '../src/core/scenarios.ts'
import { simulateCore } from '../src/core/simulate.ts'

// Reaching every scenario takes many seeds, which can exceed the default timeout on a busy machine.
test(
  'the core packages survive every configuration mistake, and serve clients under faults',
  { timeout: 900_000 },
  async () => {
    const left = new Set<unknown>([
      ...Object.keys(SCENARIOS),
      'clients',
      'different lists',
      'backups',
      'expiry',
      'overload',
      'wipes',
    ])
    for (let seed = 1; left.size > 0; seed++) {
      const { violation, plan } = await simulateCore({ seed, traceLines: 0 })
      expect(violation, `pnpm sim --machine core --seed ${seed}`).toBeNull()
      left.delete(Reflect.get(plan, 'scenario'))
    }
  },
)
