import { setTimeout } from 'node:timers/promises'
import { emitWarning, isDiskFull, type Warn } from '@coracle/raft-core/internal'
import { type KeyRange, MAX_KEY_BYTES } from './keys.ts'

interface Tables {
  /** The bytes that a range occupies, including deleted values. */
  measure(range: KeyRange): Promise<number>
  /** Rejects with the cause `ENOSPC` if copying `liveBytes` might not fit. */
  checkSpace(liveBytes: number): Promise<void>
  /** Whether the engine is behind with its own compactions of recent tables. */
  isBacklogged(): Promise<boolean>
  compact(range: KeyRange): Promise<void>
  fail(error: unknown): void
}

interface DeletedRange extends KeyRange {
  readonly bytes: number
}

/** Sizes in multiples of the engine's write buffer. */
const SIZES = {
  /** The newly deleted data that starts a pass. */
  pass: 2,
  /** The most that one compaction covers, because it cannot be interrupted. */
  step: 16,
  /** The most live data among that, which takes much longer than deleted data. */
  copied: 2,
  /** The least deleted data that is worth a compaction. */
  minimum: 1 / 4,
  /** The writes that a step admits without a delay. */
  allowance: 2,
  /** The part of those during the compaction, which starts again whenever another memtable is flushed. */
  concurrent: 1 / 2,
  /** The excess at which writes wait for the entire step, because the disk would otherwise fill. */
  stop: 12,
}
/** Tables are rewritten only if this share of them is deleted, which limits the write amplification. */
const MIN_DELETED_SHARE = 1 / 4
/** The delay of a write that exceeds the allowance by one buffer. */
const DELAY_MS = 50
/** A leader whose write takes an election timeout gives up its leadership. */
const MAX_DELAY_MS = 400
const POLL_MS = 10
/** An engine that has failed never clears its backlog. */
const MAX_POLLS = 1_000

/**
 * LevelDB has one compaction thread per process, and each caller blocks a thread of the pool that writes
 * need. All directories therefore share one queue.
 */
let lastCompaction: Promise<unknown> = Promise.resolve()

/**
 * Frees the space of deleted keys. LevelDB moves tables of ascending keys to deep levels, and the small
 * tombstones never fill a level enough to follow them.
 */
export class SpaceReclaimer {
  readonly #tables: Tables
  readonly #bufferBytes: number
  readonly #warn: Warn
  /** By their first key. */
  readonly #ranges = new Map<string, DeletedRange>()
  #addedBytes = 0
  #work: Promise<void> | null = null
  /** The bytes that may still be written without a delay. */
  #allowance = 0
  #step: Promise<unknown> | null = null
  #lacksSpace = false
  #isStopped = false

  constructor(tables: Tables, writeBufferBytes: number, warn: Warn = emitWarning) {
    this.#warn = warn
    this.#tables = tables
    this.#bufferBytes = writeBufferBytes
  }

  /** Returns a delay for the next write, which grows while the writes outpace the compactions. */
  backpressure(): Promise<unknown> | null {
    if (this.#allowance >= 0 || this.#step === null) return null
    const excess = -this.#allowance / this.#bufferBytes
    if (excess >= SIZES.stop) return this.#step
    const delayMs = Math.min(DELAY_MS * excess ** 2, MAX_DELAY_MS)
    return Promise.race([this.#step, setTimeout(delayMs, null, { ref: false })])
  }

  /**
   * Notes a range whose keys were all deleted, in place of an earlier one with the same start. If that
   * makes a pass due, resolves after the pass. Never rejects.
   */
  async add(range: KeyRange): Promise<void> {
    const bytes = await this.#tables.measure(range).catch((error: unknown) => this.#fail(error))
    const before = this.#ranges.get(idOf(range))?.bytes ?? 0
    this.#ranges.delete(idOf(range))
    if (!bytes) return
    this.#ranges.set(idOf(range), { ...range, bytes })
    // A running pass may have freed the part that was counted before.
    this.#addedBytes = Math.max(bytes, this.#addedBytes + Math.max(0, bytes - before))
    if (this.#isDue) await (this.#work ??= this.#run())
  }

  noteWrite(bytes: number): void {
    this.#allowance -= bytes
    if (this.#lacksSpace && this.#allowance < 0) this.#work ??= this.#run()
  }

  /** Starts no further compaction. The next start finds the remaining ranges again. */
  stop(): void {
    this.#isStopped = true
  }

  get #isDue(): boolean {
    return this.#addedBytes >= SIZES.pass * this.#bufferBytes
  }

  async #run(): Promise<void> {
    try {
      do {
        this.#addedBytes = 0
        await this.#reclaim([...this.#ranges.values()].sort((a, b) => Buffer.compare(a.gte, b.gte)))
      } while (this.#isDue)
      this.#lacksSpace = false
    } catch (error) {
      if (isDiskFull(error)) this.#postpone(error as Error)
      else this.#fail(error)
    } finally {
      this.#work = null
    }
  }

  /** Compacts neighbouring ranges together, because small groups share their tables. */
  async #reclaim(ranges: readonly DeletedRange[]): Promise<void> {
    const [first, last] = [ranges[0], ranges.at(-1)]
    const deletedBytes = ranges.reduce((sum, { bytes }) => sum + bytes, 0)
    if (!first || !last || deletedBytes < SIZES.minimum * this.#bufferBytes) return
    const lt = ranges.reduce(
      (end, each) => (Buffer.compare(each.lt, end) > 0 ? each.lt : end),
      last.lt,
    )
    const span = { gte: first.gte, lt }
    const bytes = await this.#tables.measure(span)
    const isOneStep =
      bytes <= SIZES.step * this.#bufferBytes &&
      bytes - deletedBytes <= SIZES.copied * this.#bufferBytes
    if (ranges.length === 1) await this.#compactInSteps(span)
    else if (isOneStep && deletedBytes >= MIN_DELETED_SHARE * bytes)
      await this.#compact(span, bytes, Math.min(bytes, deletedBytes))
    else {
      await this.#reclaim(ranges.slice(0, ranges.length >> 1))
      return await this.#reclaim(ranges.slice(ranges.length >> 1))
    }
    for (const range of ranges)
      if (this.#ranges.get(idOf(range)) === range) this.#ranges.delete(idOf(range))
  }

  async #compactInSteps(range: KeyRange): Promise<void> {
    const bytes = await this.#tables.measure(range)
    const middle = bytes > SIZES.step * this.#bufferBytes ? middleOf(range) : null
    if (middle === null) return await this.#compact(range, bytes, bytes)
    await this.#compactInSteps({ gte: range.gte, lt: middle })
    await this.#compactInSteps({ gte: middle, lt: range.lt })
  }

  async #compact(range: KeyRange, bytes: number, deletedBytes: number): Promise<void> {
    if (deletedBytes < SIZES.minimum * this.#bufferBytes) return
    this.#allowance = SIZES.allowance * this.#bufferBytes
    const step = this.#runStep(range, bytes - deletedBytes)
    this.#step = step.catch(() => {})
    await step.finally(() => (this.#step = null))
  }

  async #runStep(range: KeyRange, liveBytes: number): Promise<void> {
    // A manual compaction would copy the entire backlog, and keep the engine from reducing it.
    for (
      let polls = 0;
      polls < MAX_POLLS && !this.#isStopped && (await this.#tables.isBacklogged());
      polls++
    )
      await setTimeout(POLL_MS)
    const run = async (): Promise<void> => {
      if (this.#isStopped) return
      await this.#tables.checkSpace(liveBytes)
      this.#allowance = Math.min(this.#allowance, SIZES.concurrent * this.#bufferBytes)
      await this.#tables.compact(range)
    }
    const compaction = lastCompaction.then(run)
    lastCompaction = compaction.catch(() => {})
    await compaction
  }

  /** Retries after further writes, because the engine's own compactions reduce the space that is needed. */
  #postpone(error: Error): void {
    if (!this.#lacksSpace) this.#warn(error.message, 'DISK_FULL')
    this.#lacksSpace = true
    this.#allowance = SIZES.minimum * this.#bufferBytes
  }

  #fail(error: unknown): undefined {
    if (!this.#isStopped) this.#tables.fail(error)
  }
}

function idOf({ gte }: KeyRange): string {
  return Buffer.from(gte).toString('hex')
}

/** Returns the key halfway through a range, or null if the range has only one key. */
function middleOf({ gte, lt }: KeyRange): Uint8Array | null {
  const digits = 2 * MAX_KEY_BYTES
  const toNumber = (key: Uint8Array): bigint =>
    BigInt(`0x${Buffer.from(key).toString('hex').padEnd(digits, '0')}`)
  const middle = (toNumber(gte) + toNumber(lt)) / 2n
  if (middle === toNumber(gte)) return null
  return Buffer.from(middle.toString(16).padStart(digits, '0'), 'hex')
}
