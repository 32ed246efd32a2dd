import type { Violation } from '@coracle/simulator'
import { Coverage, Fingerprint, Trace, VirtualClock } from '@coracle/simulator/internal'
import type { Report } from './report.ts'

/** Default time limit for `eventually()`, in election timeouts. */
const LIVENESS_TIMEOUTS = 100

/** The clock, trace and statistics for one run. */
export class RecordedWorld {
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
  readonly trace: Trace
  violation: Violation | null = null
  /** Checks that run after the scenario, before the run ends. */
  readonly finalChecks: (() => Promise<unknown>)[] = []
  readonly timing: { readonly tickMs: number; readonly electionMs: number }

  constructor(
    traceLines: number,
    timing: { readonly tickMs: number; readonly electionMs: number },
  ) {
    this.trace = new Trace(this.clock, traceLines)
    this.timing = timing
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

  /** Sleeps for the given number of election timeouts. */
  sleepTimeouts(timeouts: number): Promise<void> {
    return this.clock.sleep(timeouts * this.timing.electionMs)
  }

  /** Polls a condition, and reports a liveness violation on timeout. */
  async eventually(
    what: string,
    isTrue: () => boolean | Promise<boolean>,
    timeouts: number = LIVENESS_TIMEOUTS,
  ): Promise<void> {
    const deadline = this.clock.now + timeouts * this.timing.electionMs
    while (!(await isTrue())) {
      if (this.clock.now >= deadline) this.violated('liveness', `timed out waiting until ${what}`)
      await this.clock.sleep(this.timing.tickMs)
    }
  }

  /** Advances virtual time until `work` completes or an invariant is violated. */
  async run(work: Promise<unknown>, of: Pick<Report, 'seed' | 'plan'>): Promise<Report> {
    let isOver = false
    const finish = async (): Promise<void> => {
      for (const check of this.finalChecks) await check()
      isOver = true
    }
    this.spawn(work.then(finish))
    await this.clock.run(() => isOver || this.violation !== null)
    return {
      ...of,
      violation: this.violation,
      fingerprint: this.fingerprint.toString(),
      trace: this.trace.lines,
      tally: { ...this.tally, virtualMs: this.clock.now },
      coverage: this.coverage.counts,
    }
  }
}
