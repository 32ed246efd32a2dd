import type { Violation } from '@coracle/simulator'
import {
  Coverage,
  createRandom,
  Fingerprint,
  type Random,
  Trace,
  VirtualClock,
  VirtualNetwork,
} from '@coracle/simulator/world'
import type { Report } from '../report.ts'
import { drawPlan, ELECTION_MS, type Plan, TICK_MS } from './plan.ts'

/** Without faults, everything must happen within this time. */
const LIVENESS_MS = 100 * ELECTION_MS

/** What all parts of one seed share, and what they record. */
export class World {
  readonly clock: VirtualClock = new VirtualClock()
  readonly fingerprint: Fingerprint = new Fingerprint()
  readonly coverage: Coverage = new Coverage()
  readonly tally: Report['tally'] = {
    virtualMs: 0,
    messages: 0,
    lives: 0,
    acknowledged: 0,
    reads: 0,
  }
  readonly random: Random
  readonly plan: Plan
  readonly trace: Trace
  readonly network: VirtualNetwork
  violation: Violation | null = null

  constructor(seed: number, traceLines: number) {
    this.random = createRandom(`replicas ${seed}`)
    this.plan = drawPlan(this.random.derive('plan'))
    this.trace = new Trace(this.clock, traceLines)
    this.network = new VirtualNetwork({
      clock: this.clock,
      random: this.random.derive('network'),
      conditions: this.plan.network,
      injected: (fault) => this.coverage.add(`fault: ${fault}`),
      misunderstood: (why) => this.violated('messages decode', why),
    })
  }

  record(kind: string, detail: string): void {
    this.coverage.add(kind)
    this.fingerprint.add(`${this.clock.now} ${kind} ${detail}`)
    this.trace.add(`${kind}: ${detail}`)
  }

  violated(property: string, why: string): void {
    this.violation ??= { property, why }
  }

  spawn(work: Promise<unknown>): void {
    work.catch((error: unknown) => this.violated('no unexpected error', String(error)))
  }

  /** Waits for a condition that must come true. */
  async eventually(what: string, isTrue: () => boolean): Promise<void> {
    const deadline = this.clock.now + LIVENESS_MS
    while (!isTrue()) {
      if (this.clock.now >= deadline) this.violated('liveness', `it never happened that ${what}`)
      await this.clock.sleep(TICK_MS)
    }
  }
}
