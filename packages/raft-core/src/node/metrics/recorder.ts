import type { MetricTotals } from '../../contracts/group-context.ts'
import { type Metric, metricsFrom } from './metric.ts'

/** The upper bounds of the histogram buckets. */
const BOUNDS_MS = [0.5, 2, 5, 10, 25, 100, 250, 1_000, 5_000, Infinity]
/** A histogram has a slot for each bucket, and then one for its sum. */
const HISTOGRAM_SLOTS = BOUNDS_MS.length + 1

/** The slot of each counter. */
export const COUNTER = {
  leaderChanges: 0,
  proposals: 1,
  committedProposals: 2,
  failedProposals: 3,
  reads: 4,
  failedReads: 5,
  takenSnapshots: 6,
  sentSnapshots: 7,
  installedSnapshots: 8,
  failedSnapshots: 9,
} as const
const COUNTER_SLOTS = 10

/** The order of the histograms, which follow the counters. */
export const DURATION = { append: 0, commit: 1, apply: 2 } as const
const SLOTS = COUNTER_SLOTS + 3 * HISTOGRAM_SLOTS

type Counter = (typeof COUNTER)[keyof typeof COUNTER]
type Duration = (typeof DURATION)[keyof typeof DURATION]

/** The counters and histograms of a node or a host. They share one array, to keep idle groups small. */
export class MetricRecorder implements MetricTotals {
  readonly #values = Array.from({ length: SLOTS }, () => 0)
  readonly #totals: MetricTotals | undefined

  /** `totals` also receives every value, and so keeps those of groups that have stopped. */
  constructor(totals?: MetricTotals) {
    this.#totals = totals
  }

  count(counter: Counter): void {
    this.add(counter, 1)
  }

  observe(duration: Duration, ms: number): void {
    const first = COUNTER_SLOTS + duration * HISTOGRAM_SLOTS
    let bucket = 0
    while (ms > (BOUNDS_MS[bucket] as number)) bucket += 1
    this.add(first + bucket, 1)
    this.add(first + BOUNDS_MS.length, ms)
  }

  add(slot: number, amount: number): void {
    this.#values[slot] = this.#at(slot) + amount
    this.#totals?.add(slot, amount)
  }

  toMetrics(): readonly Metric[] {
    const count = (name: keyof typeof COUNTER): number => this.#at(COUNTER[name])
    const pending = count('proposals') - count('committedProposals') - count('failedProposals')
    return [
      ...metricsFrom('coracle_raft', [
        ['leader_changes_total', 'Terms in which a leader was seen.', count('leaderChanges')],
        ['proposals_pending', 'Local proposals without an outcome.', pending],
        ['proposals_committed_total', 'Local proposals committed.', count('committedProposals')],
        ['proposals_failed_total', 'Local proposals failed or aborted.', count('failedProposals')],
        ['reads_total', 'Reads requested.', count('reads')],
        ['reads_failed_total', 'Reads failed or aborted.', count('failedReads')],
        ['snapshots_taken_total', 'Snapshots and sync points taken.', count('takenSnapshots')],
        ['snapshots_sent_total', 'Snapshots sent to followers.', count('sentSnapshots')],
        ['snapshots_installed_total', 'Snapshots received.', count('installedSnapshots')],
        ['snapshots_failed_total', 'Failed snapshots and transfers.', count('failedSnapshots')],
      ]),
      this.#histogram('append', 'Time to make a batch durable.', DURATION.append),
      this.#histogram('commit', 'Time for the leader to commit a batch.', DURATION.commit),
      this.#histogram('apply_batch', 'Time of a call of apply.', DURATION.apply),
    ]
  }

  #histogram(name: string, help: string, duration: Duration): Metric {
    const first = COUNTER_SLOTS + duration * HISTOGRAM_SLOTS
    let count = 0
    const buckets = BOUNDS_MS.map((ms, bucket) => {
      count += this.#at(first + bucket)
      const le = ms === Infinity ? '+Inf' : String(ms / 1_000)
      return { suffix: '_bucket', labels: { le }, value: count } as const
    })
    const samples: Metric['samples'] = [
      ...buckets,
      { suffix: '_sum', labels: {}, value: this.#at(first + BOUNDS_MS.length) / 1_000 },
      { suffix: '_count', labels: {}, value: count },
    ]
    return { name: `coracle_raft_${name}_duration_seconds`, help, type: 'histogram', samples }
  }

  #at(slot: number): number {
    return this.#values[slot] as number
  }
}
