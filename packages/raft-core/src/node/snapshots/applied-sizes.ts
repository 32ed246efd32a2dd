import type { LogIndex } from '../../types.ts'

/** The total size of the commands applied since the node started, up to `index`. */
interface Sample {
  readonly index: LogIndex
  readonly bytes: number
}

/**
 * The number of size samples per `keepBytes` of log data. More samples make compaction more
 * precise.
 */
const SAMPLES_PER_LIMIT = 64

/**
 * Finds the index at which to compact the log so that at most `keepBytes` remain. The sizes of
 * individual entries are unavailable, because applied entries are evicted from memory. This class
 * therefore samples the running total at intervals.
 */
export class AppliedSizes {
  /**
   * The index at which tracking begins. Earlier entries are assumed to have the average size of the
   * later ones.
   */
  readonly start: LogIndex
  readonly #samples: Sample[]

  constructor(start: LogIndex) {
    this.start = start
    this.#samples = [{ index: start, bytes: 0 }]
  }

  /** The number of samples currently stored. */
  get count(): number {
    return this.#samples.length
  }

  /** Records the cumulative size of the commands applied up to `index`. */
  note({ index, bytes }: Sample, keepBytes: number): void {
    const newest = this.#samples[this.#samples.length - 1] as Sample
    if (bytes === newest.bytes || bytes - newest.bytes < keepBytes / SAMPLES_PER_LIMIT) return
    this.#samples.push({ index, bytes })
    const isKept = this.#samples.findIndex((sample) => bytes - sample.bytes <= keepBytes)
    // Discard old samples, keeping just enough to cover the last `keepBytes` of the log.
    this.#samples.splice(0, isKept - 1)
  }

  /**
   * Returns the compaction index that leaves at most `keepBytes` of applied entries, or 0 if no
   * compaction is needed.
   */
  cut({ index, bytes }: Sample, keepBytes: number): LogIndex {
    if (bytes === 0) return 0
    if (bytes <= keepBytes)
      return Math.max(0, index - Math.floor(((index - this.start) * keepBytes) / bytes))
    return this.#samples.find((sample) => bytes - sample.bytes <= keepBytes)?.index ?? index
  }
}
