import type { Raft } from '../../protocol/raft.ts'
import type { LogIndex, Term } from '../../types.ts'
import { COUNTER, DURATION, type MetricRecorder } from './recorder.ts'

/** Counts leader changes, and times commits. It times one batch at a time, and skips those that overlap. */
export class ProtocolMeter {
  readonly #recorder: MetricRecorder
  #leaderTerm: Term = 0
  /** The last index of the batch that is being timed, or 0. */
  #timedIndex: LogIndex = 0
  #startMs = 0
  #lastIndex: LogIndex = 0

  constructor(recorder: MetricRecorder) {
    this.#recorder = recorder
  }

  /** Called in each run loop iteration, after new entries were appended. */
  update({ term, leader, role, lastIndex, commitIndex }: Raft, nowMs: number): void {
    if (leader !== null && term !== this.#leaderTerm) {
      this.#recorder.count(COUNTER.leaderChanges)
      this.#leaderTerm = term
      this.#timedIndex = 0
    }
    if (role !== 'leader') return
    if (this.#timedIndex > 0 && commitIndex >= this.#timedIndex) {
      this.#recorder.observe(DURATION.commit, nowMs - this.#startMs)
      this.#timedIndex = 0
    }
    if (this.#timedIndex === 0 && lastIndex !== this.#lastIndex) {
      this.#timedIndex = lastIndex
      this.#startMs = nowMs
    }
    this.#lastIndex = lastIndex
  }
}
