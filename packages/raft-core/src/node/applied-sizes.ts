import type { LogIndex } from '../types.ts'

/** The total size of the commands applied since the node started, up to `index`. */
interface Sample {
  readonly index: LogIndex
  readonly bytes: number
}

/**
 * How many size samples to take for every `keepBytes` of log. More samples make compaction more
 * precise.
 */
const SAMPLES_PER_LIMIT = 64

/**
 * Tracks the byte size of the most recently applied entries. Applied entries are evicted from
 * memory, so this class keeps periodic samples of their cumulative size instead.
 */
export class AppliedSizes {
  readonly #samples: Sample[]

  /** `start` is the index at which tracking begins. Earlier entries count as 0 bytes. */
  constructor(start: LogIndex) {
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
    // Keep one sample from beyond the `keepBytes` limit, so that `cut` can tell that the log is too
    // large.
    this.#samples.splice(0, isKept - 1)
  }

  /**
   * Returns the compaction index that leaves at most `keepBytes` of applied entries, or 0 if no
   * compaction is needed.
   */
  cut({ index, bytes }: Sample, keepBytes: number): LogIndex {
    if (bytes <= keepBytes) return 0
    return this.#samples.find((sample) => bytes - sample.bytes <= keepBytes)?.index ?? index
  }
}
