/**
 * Admission control. Rejects transactions that are unlikely to meet their deadline, so that an
 * overloaded process does not waste work on calls that will time out.
 *
 * Batches grow with load, so capacity can be measured only while a backlog remains after each
 * round. No call is rejected otherwise.
 */
import type { Clock } from '@coracle/etcd-client/carrier'

interface Sample {
  readonly ms: number
  readonly served: number
}

const MIN_SAMPLES = 4
const MAX_SAMPLES = 24
/** Accept a call only if its estimated wait is within this fraction of its remaining timeout. */
const USABLE_SHARE = 0.75
/**
 * A queued call is evicted only if its estimated wait exceeds its remaining time by this factor,
 * because early estimates are pessimistic.
 */
const EVICTION_FACTOR = 2
/**
 * Load shedding starts only after the overload has lasted this fraction of a call's timeout.
 * Throughput measured at the start of a burst is misleadingly low.
 */
const EVIDENCE_SHARE = 0.1

export class AdmissionControl {
  readonly #clock: Clock
  /** Start of the current saturation period, or null if not saturated. */
  #saturatedSince: number | null = null
  #samples: Sample[] = []
  #sampledAt = 0
  #served = 0
  #msPerCall = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Whether `calls` transactions are expected to complete within the time budget. */
  admits(calls: number, budget: Budget): boolean {
    return this.#fits(calls, budget, USABLE_SHARE)
  }

  /**
   * Whether a queued call should stay queued. More lenient than `admits`, because waiting uses no
   * processing capacity.
   */
  keeps(calls: number, budget: Budget): boolean {
    return this.#fits(calls, budget, EVICTION_FACTOR)
  }

  noteServed(): void {
    this.#served++
  }

  /**
   * Records a throughput sample. Call this only while transactions are queued, so that idle time is
   * not measured.
   */
  noteSaturated(): void {
    const now = this.#clock.now()
    if (this.#saturatedSince === null) this.#saturatedSince = now
    else if (this.#served === 0) return
    else this.#add({ ms: now - this.#sampledAt, served: this.#served })
    this.#sampledAt = now
    this.#served = 0
  }

  /**
   * Resets the estimate. Called when idle or during an outage, when samples would be meaningless.
   */
  forget(): void {
    this.#saturatedSince = null
    this.#samples = []
    this.#msPerCall = 0
  }

  #fits(calls: number, { timeoutMs, remainingMs, isAdmitted }: Budget, share: number): boolean {
    if (isAdmitted || this.#saturatedSince === null) return true
    if (this.#clock.now() - this.#saturatedSince < timeoutMs * EVIDENCE_SHARE) return true
    return calls * this.#msPerCall <= remainingMs * share
  }

  #add(sample: Sample): void {
    this.#samples = [...this.#samples.slice(1 - MAX_SAMPLES), sample]
    if (this.#samples.length < MIN_SAMPLES) return
    // Drop the slowest sample, which may include a leader election or a process pause.
    const usual = this.#samples.toSorted((a, b) => b.ms - a.ms).slice(1)
    const sum = (field: keyof Sample): number => usual.reduce((all, each) => all + each[field], 0)
    this.#msPerCall = sum('ms') / sum('served')
  }
}

export interface Budget {
  readonly timeoutMs: number
  readonly remainingMs: number
  /** Whether the call is exempt from admission control. */
  readonly isAdmitted: boolean
}
