/**
 * Admission control. Rejects transactions that are unlikely to meet their deadline, so that an
 * overloaded process does not waste work on calls that will time out.
 *
 * Wait times are estimated from the process's peak throughput. Batching makes throughput rise with
 * load, so the peak can be measured only once the process is saturated. Until then, all
 * transactions are admitted.
 */
import type { Clock } from '@coracle/etcd-client/internal'

interface Sample {
  readonly ms: number
  readonly served: number
}

const MIN_SAMPLES = 4
const MAX_SAMPLES = 24
/**
 * A new call is rejected if its estimated queueing time exceeds this fraction of its remaining
 * timeout.
 */
const MAX_WAIT_FRACTION = 0.75
/**
 * A queued call is rejected when its estimated wait exceeds this multiple of its remaining timeout.
 * The margin is needed because wait times are overestimated at the start of a burst.
 */
const EVICTION_FACTOR = 2
/**
 * How long an overload must last before calls are rejected, as a fraction of the call's timeout.
 * The delay is needed because throughput is underestimated at the start of a burst.
 */
const MIN_OVERLOAD_FRACTION = 0.1

export class AdmissionControl {
  readonly #clock: Clock
  /** When the process became overloaded, or null if it is not overloaded. */
  #saturatedSince: number | null = null
  #samples: Sample[] = []
  #sampledAt = 0
  #served = 0
  #msPerCall = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Whether the given number of transactions is expected to complete within the time budget. */
  admits(calls: number, budget: Budget): boolean {
    return this.#fits(calls, budget, MAX_WAIT_FRACTION)
  }

  /**
   * Whether a queued call still has a chance of meeting its deadline. This check is more lenient
   * than `admits`, because keeping a call in the queue costs nothing.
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
   * Resets the throughput estimate. Called when the process is idle or the cluster is unavailable.
   */
  forget(): void {
    this.#saturatedSince = null
    this.#samples = []
    this.#msPerCall = 0
  }

  #fits(calls: number, { timeoutMs, remainingMs, isAdmitted }: Budget, share: number): boolean {
    if (isAdmitted || this.#saturatedSince === null) return true
    if (this.#clock.now() - this.#saturatedSince < timeoutMs * MIN_OVERLOAD_FRACTION) return true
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
