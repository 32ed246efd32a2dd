import { createRandom, type Random, VirtualNetwork } from '@coracle/simulator/world'
import { RecordedWorld } from '../world.ts'
import { drawPlan, ELECTION_MS, type Plan, TICK_MS } from './plan.ts'

/** State shared by all components in one run. */
export class World extends RecordedWorld {
  readonly random: Random
  readonly plan: Plan
  readonly network: VirtualNetwork

  constructor(seed: number, traceLines: number, draw: (random: Random) => Plan = drawPlan) {
    super(traceLines, { tickMs: TICK_MS, electionMs: ELECTION_MS })
    this.random = createRandom(`replicas ${seed}`)
    this.plan = draw(this.random.derive('plan'))
    this.network = new VirtualNetwork({
      clock: this.clock,
      random: this.random.derive('network'),
      conditions: this.plan.network,
      injected: (fault) => this.coverage.add(`fault: ${fault}`),
      misunderstood: (why) => this.violated('messages decode', why),
    })
  }
}
