import type { Report } from '../report.ts'
import { BOOTSTRAPS } from './bootstraps.ts'
import { combineFaults } from './combined-faults.ts'
import { Deployment } from './deployment.ts'
import { DISASTERS } from './disasters.ts'
import { OUTAGES } from './outages.ts'
import { MISTAKES } from './mistakes.ts'
import { ROLLOUTS } from './rollouts.ts'
import { World } from './world.ts'

const OPERATIONS = Object.entries({ ...ROLLOUTS, ...OUTAGES, ...MISTAKES, ...DISASTERS })
const COMBINED = ['combined faults', combineFaults] as const

/**
 * Simulates operating a cluster: rollouts, infrastructure failures, cloned disks and disaster
 * recovery. The members run the production code.
 */
export function simulateOperator(options: {
  readonly seed: number
  readonly traceLines: number
}): Promise<Report> {
  const { seed, traceLines } = options
  const world = new World(seed, traceLines)
  return world.run(operate(world), { seed, plan: world.plan })
}

async function operate(world: World): Promise<void> {
  const deployment = new Deployment('a', world)
  const check = async (name: string): Promise<void> => {
    await deployment.waitUntilHealthy()
    await deployment.call({ mustSucceed: false })
    world.record(`scenario: ${name}`, 'is complete')
  }
  const [beginning, begin] = world.random.pick(Object.entries(BOOTSTRAPS))
  await begin(deployment)
  await check(beginning)
  // Keep each run short so that more seeds can be tested.
  const count = world.random.pick([1, 1, 2])
  for (let done = 0; done < count;) {
    const [name, operation] = world.random.chance(0.2) ? COMBINED : world.random.pick(OPERATIONS)
    world.trace.add(`next: ${name}`)
    if ((await operation(deployment)) === false) continue
    await check(name)
    done += 1
  }
}
