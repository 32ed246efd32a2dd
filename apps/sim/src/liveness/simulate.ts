import { createRandom } from '@coracle/simulator/internal'
import type { Report } from '../report.ts'
import { CombinedFaults, drawCombination } from './combined-faults.ts'
import { Deployment } from './deployment.ts'
import { SustainedLoad } from './load.ts'
import { drawWorkload, OrdinaryLoad, planOf, type Workload } from './ordinary-load.ts'
import { drawPlan, type Plan } from './plan.ts'
import { drawReplayFailover, runReplayFailover } from './replay-failover.ts'
import { type Scenario, SCENARIOS } from './scenarios.ts'
import { World } from './world.ts'

const REPLAY = 'failover during a replay'

/**
 * With odd seeds, runs sustained load over slow or high-latency links while one member has a persistent fault.
 * Reads and writes must keep completing, leadership must stabilise, and logs must stay bounded. For even seeds,
 * see combined-faults.ts. For seeds that end in 9, see ordinary-load.ts and replay-failover.ts.
 */
export function simulateLiveness(options: {
  readonly seed: number
  readonly traceLines: number
  /** Overrides for the randomly generated simulation parameters. */
  readonly plan?: Partial<Plan>
  /** Selects an ordinary load, and overrides its parameters. */
  readonly workload?: Partial<Workload>
}): Promise<Report> {
  const { seed, traceLines } = options
  const random = createRandom(`liveness ${seed}`)
  if (options.plan ? options.plan.scenario === REPLAY : !options.workload && seed % 20 === 19) {
    const plan = drawPlan(random, {
      ...drawReplayFailover(random),
      ...options.plan,
      scenario: REPLAY,
    })
    const world = new World(plan, random, traceLines)
    return world.run(runReplayFailover(new Deployment(world)), { seed, plan })
  }
  if (options.workload !== undefined || (options.plan === undefined && seed % 10 === 9)) {
    const workload = { ...drawWorkload(random), ...options.workload }
    const plan = drawPlan(random, { ...planOf(random, workload), scenario: 'ordinary load' })
    const world = new World(plan, random, traceLines)
    const load = new OrdinaryLoad(new Deployment(world), workload)
    return world.run(load.run(), { seed, plan: { ...plan, ...workload } })
  }
  if (options.plan?.faults !== undefined || (options.plan === undefined && seed % 2 === 0)) {
    const fixed = { ...drawCombination(random, Math.floor(seed / 2)), ...options.plan }
    const plan = drawPlan(random, { ...fixed, scenario: 'combined faults' })
    const world = new World(plan, random, traceLines)
    return world.run(runCombined(world), { seed, plan })
  }
  const drawn = random.chance(0.1) ? 'transient faults' : random.pick(Object.keys(SCENARIOS))
  const name = options.plan?.scenario ?? drawn
  const scenario = SCENARIOS[name]
  if (scenario === undefined) throw new RangeError(`there is no scenario "${name}"`)
  const plan = drawPlan(random, { scenario: name, ...scenario.plan, ...options.plan })
  const world = new World(plan, random, traceLines)
  return world.run(run(world, scenario), { seed, plan })
}

async function runCombined(world: World): Promise<void> {
  const deployment = new Deployment(world)
  await deployment.start()
  await new CombinedFaults(deployment).run()
}

async function run(world: World, scenario: Scenario): Promise<void> {
  const { gracePeriod = 15, duration = 20, maxElections = 0 } = scenario
  const deployment = new Deployment(world)
  await deployment.start()
  world.record(`scenario: ${world.plan.scenario}`, deployment.victim.address)
  await scenario.inject(deployment)
  const load = new SustainedLoad(deployment)
  await world.sleepTimeouts(gracePeriod)
  await load.check(duration, maxElections)
  await scenario.verify?.(deployment)
  deployment.hasLoad = false
  await deployment.invariants.finish(deployment.healthy)
}
