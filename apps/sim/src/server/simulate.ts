import type { Report } from '../report.ts'
import { Deployment } from './deployment.ts'
import { bootstrap, SCENARIOS } from './scenarios.ts'
import { World } from './world.ts'

const MAX_RUN_MS = 900_000

/** Simulates the standalone server's bootstrap, auto-join and address changes under faults. */
export function simulateServer(options: {
  readonly seed: number
  readonly traceLines: number
}): Promise<Report> {
  const { seed, traceLines } = options
  const world = new World(seed, traceLines)
  world.clock.after(MAX_RUN_MS, () => world.violated('liveness', 'a scenario did not finish'))
  return world.run(operate(world), { seed, plan: world.plan })
}

async function operate(world: World): Promise<void> {
  const deployment = new Deployment(world)
  await bootstrap(deployment)
  await deployment.converge()
  for (let left = world.random.pick([1, 1, 1, 2]); left > 0; left--) {
    const [name, { run }] = world.random.pick(
      Object.entries(SCENARIOS).filter(([, { sizes }]) => sizes.includes(deployment.hosts.length)),
    )
    world.record(`scenario: ${name}`, 'begins')
    await run(deployment)
    await deployment.converge()
  }
}
