import { isDiskFull } from '@coracle/raft-core/internal'
import type { Keyspace } from './database.ts'
import { extendToStart, type KeyRange } from './keys.ts'

/**
 * Keys deleted per batch. Small enough that a batch delays an append by less than one fsync would.
 */
const STEP_KEYS = 500
/**
 * Up to two appends can complete during one batch of deletions. To keep up, a batch must delete
 * more records than those appends add.
 */
const KEYS_PER_APPENDED_RECORD = 4

/**
 * Deletes compacted entries and old snapshots in the background, using small batches to avoid
 * stalling appends. After a crash, collection resumes at the next startup.
 */
export class GarbageCollector {
  readonly #database: Keyspace
  readonly #ranges: KeyRange[] = []
  #work: Promise<void> | null = null
  #resuming: Promise<void> | null = null
  #stopping = false
  /**
   * The number of records in the largest recent append. Each later append halves this value, unless
   * that append is larger.
   */
  #appendedRecords = 0

  constructor(database: Keyspace) {
    this.#database = database
  }

  noteAppend(records: number): void {
    this.#appendedRecords = Math.max(this.#appendedRecords >> 1, records)
  }

  add(range: KeyRange): void {
    this.#ranges.push(range)
    this.#work ??= this.#collect()
  }

  /**
   * Adds a range that an earlier run has mostly deleted. Its space is freed first, because the search for
   * remaining keys would read all deleted values, and keep their files.
   */
  resume(range: KeyRange): void {
    const freed = new Promise<void>((resolve) => this.#database.reclaim(range, resolve))
    this.#resuming = freed.then(() => this.add(range))
  }

  /**
   * Deletes the ranges, and resolves when their space is freed. That rewrites nearby records too, so on a
   * nearly full disk it is left to later compactions.
   */
  async reclaim(ranges: readonly KeyRange[]): Promise<void> {
    const start = ranges[0]?.gte
    if (start === undefined) return
    // Flush the memtable first. LevelDB would otherwise write the data and its tombstones to one table in
    // the lowest level, which a manual compaction skips.
    await rewriteIfItFits(this.#database, { gte: start, lt: start })
    for (const range of ranges) this.add(range)
    await this.done()
    for (const range of ranges) if (!this.#stopping) await rewriteIfItFits(this.#database, range)
  }

  /** Resolves when all ranges added so far are deleted. */
  async done(): Promise<void> {
    await this.#resuming
    await this.#work
  }

  /** Stops after the current batch. Remaining garbage is deleted at the next startup. */
  async stop(): Promise<void> {
    this.#stopping = true
    await this.#work
  }

  async #collect(): Promise<void> {
    try {
      for (let range = this.#ranges.shift(); range !== undefined; range = this.#ranges.shift()) {
        await this.#remove(range)
        if (!this.#stopping) this.#database.reclaim(extendToStart(range))
      }
    } catch (error) {
      // Surface background errors on the next write.
      this.#database.fail(error)
    } finally {
      this.#work = null
    }
  }

  async #remove(range: KeyRange): Promise<void> {
    for (let from = range.gte; !this.#stopping;) {
      const limit = Math.max(STEP_KEYS, KEYS_PER_APPENDED_RECORD * this.#appendedRecords)
      const keys = await this.#database.keys({ ...range, gte: from }, { limit })
      const last = keys.at(-1)
      if (last === undefined) return
      await this.#database.write((batch) => {
        for (const key of keys) batch.delete(key)
      })
      // Continue after the deleted keys: LevelDB would otherwise iterate over their tombstones.
      from = Uint8Array.of(...last, 0)
    }
  }
}

/** Compacts a range whose keys were all deleted, unless the disk is nearly full. */
export async function rewriteIfItFits(database: Keyspace, range: KeyRange): Promise<void> {
  await database.rewrite(range).catch((error: unknown) => {
    if (!isDiskFull(error)) throw error
  })
}
