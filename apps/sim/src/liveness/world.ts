import type { Random } from '@coracle/simulator/internal'
import { HostWorld } from '../harness/world.ts'
import { ELECTION_MS, type Plan } from './plan.ts'

/** A world whose links are reliable, with configurable bandwidth and latency. */
export class World extends HostWorld {
  readonly plan: Plan

  constructor(plan: Plan, random: Random, traceLines: number) {
    const { tickMs, roundTripMs, bytesPerMs, hasBulkLane } = plan
    const link = { minDelayMs: roundTripMs / 2, bytesPerMs }
    const network = { ...link, hasBlackHoles: true }
    super(random, traceLines, {
      tickMs,
      electionMs: ELECTION_MS,
      network,
      capabilities: { hasBulkLane },
    })
    this.plan = plan
  }
}
