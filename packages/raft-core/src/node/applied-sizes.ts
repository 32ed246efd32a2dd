import type { LogIndex } from '../types.ts'

/** The total size of the commands applied since the node started, up to `index`. */
interface Mark {
  readonly index: LogIndex
  readonly bytes: number
}

/** Number of samples per `keepBytes`, which determines how precise the compaction index is. */
const PARTS = 64

/**
 * Tracks the size of the log tail. Entry sizes are lost when applied entries are evicted from
 * memory, so this class samples the cumulative size at a few indexes and prunes old samples.
 */
export class AppliedSizes {
  readonly #marks: Mark[]

  /** Entries applied before `start` have an unknown size and count as 0. */
  constructor(start: LogIndex) {
    this.#marks = [{ index: start, bytes: 0 }]
  }

  /** The number of samples currently stored. */
  get count(): number {
    return this.#marks.length
  }

  /** Records the total size at `index`. */
  note({ index, bytes }: Mark, keepBytes: number): void {
    const newest = this.#marks[this.#marks.length - 1] as Mark
    if (bytes === newest.bytes || bytes - newest.bytes < keepBytes / PARTS) return
    this.#marks.push({ index, bytes })
    const isKept = this.#marks.findIndex((mark) => bytes - mark.bytes <= keepBytes)
    // Keep one older sample, to show that the log exceeds `keepBytes`.
    this.#marks.splice(0, isKept - 1)
  }

  /**
   * Returns the compaction index that leaves at most `keepBytes` of applied entries, or 0 if no
   * compaction is needed.
   */
  cut({ index, bytes }: Mark, keepBytes: number): LogIndex {
    if (bytes <= keepBytes) return 0
    return this.#marks.find((mark) => bytes - mark.bytes <= keepBytes)?.index ?? index
  }
}
