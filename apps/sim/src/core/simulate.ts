import { ELECTION_MS, World } from '../operator/world.ts'
import type { Report } from '../report.ts'
import { Deployment } from './deployment.ts'
import { type Scenario, SCENARIOS } from './scenarios.ts'

const MAX_RUN_MS = 1_000 * ELECTION_MS

/** Runs `startKvStore` without the higher-level packages, and makes one configuration mistake. */
export function simulateCore(options: {
  readonly seed: number
  readonly traceLines: number
}): Promise<Report> {
  const { seed, traceLines } = options
  const world = new World(seed, traceLines)
  const [scenario, run] = world.random.pick(Object.entries(SCENARIOS))
  world.record(`scenario: ${scenario}`, 'starts')
  world.clock.after(MAX_RUN_MS, () => world.violated('liveness', 'the scenario did not finish'))
  return world.run(operate(new Deployment(world), run), { seed, plan: { scenario, ...world.plan } })
}

async function operate(deployment: Deployment, scenario: Scenario): Promise<void> {
  await scenario(deployment)
  if (deployment.world.random.chance(0.25)) await deployment.injectTransientFaults(6)
}
