import { createRandom, type Random } from '@coracle/simulator/internal'
import { HostWorld } from '../harness/world.ts'
import { drawPlan, ELECTION_MS, type Plan, TICK_MS } from './plan.ts'

/** State shared by all components in one run. */
export class World extends HostWorld {
  readonly plan: Plan

  constructor(seed: number, traceLines: number, draw: (random: Random) => Plan = drawPlan) {
    const random = createRandom(`replicas ${seed}`)
    const plan = draw(random.derive('plan'))
    super(random, traceLines, { ...plan, tickMs: TICK_MS, electionMs: ELECTION_MS })
    this.plan = plan
  }
}
