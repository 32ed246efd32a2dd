import {
  type AppendBatch,
  type Entry,
  type LogIndex,
  type Position,
  RaftError,
  type SnapshotMeta,
  type Storage,
  type Stored,
  type StoredSnapshot,
} from '@coracle/raft-core'
import { assert } from '@coracle/raft-core/internal'
import type { Random } from '../environment/random.ts'
import type { VirtualClock } from '../environment/virtual-clock.ts'
import type { Fault } from '../environment/faults.ts'
import type { DiskConditions } from './conditions.ts'
import { type Content, DiskCorruption, DiskFailure, type Checksummed } from './content.ts'
import type { Disk, DiskHooks } from './disk.ts'

/** Marks a read whose failure must stop the node. */
const REQUIRED: { readonly isRequired: boolean } = { isRequired: true }

interface SessionDisk extends Pick<Disk, 'onDurable' | 'snapshotIndex'> {
  readonly conditions: DiskConditions
  readonly isLogOnly?: boolean
  readonly beforeWrite?: (() => Promise<void>) | null
}

/** An open handle to a simulated disk, valid until the node stops or crashes. */
export class DiskSession implements Storage {
  readonly #disk: SessionDisk
  readonly #content: Content
  readonly #clock: VirtualClock
  readonly #random: Random
  readonly #immediate: Random
  readonly #hooks: DiskHooks
  readonly #injected: (fault: Fault) => void
  #isCrashed = false
  #isLoaded = false
  /**
   * A log compaction that is not yet durable. A crash before the next write may partially undo it.
   */
  #compacted: Position | null = null
  #isLogBusy = false
  #isSnapshotBusy = false
  /** Chunks received from an interrupted snapshot transfer. */
  #unfinished: Uint8Array[] = []
  /** The batch being written, which is not yet durable. */
  #inFlight: AppendBatch | null = null
  /** Number of snapshot readers suspended at a `yield`. */
  #openReaders = 0

  constructor(parts: {
    readonly disk: SessionDisk
    readonly content: Content
    readonly clock: VirtualClock
    readonly random: Random
    /** Determines which appends complete synchronously. */
    readonly immediate: Random
    readonly hooks: DiskHooks
    readonly injected: (fault: Fault) => void
  }) {
    this.#disk = parts.disk
    this.#content = parts.content
    this.#clock = parts.clock
    this.#random = parts.random
    this.#immediate = parts.immediate
    this.#hooks = parts.hooks
    this.#injected = parts.injected
  }

  crash(): void {
    this.#isCrashed = true
    if (this.#isSnapshotBusy) this.#injected('snapshot write cut short')
    if (this.#inFlight !== null) this.#loseOrTear(this.#inFlight)
    const { outline } = this.#content
    if (this.#compacted === null || this.#compacted.index <= outline.compacted.index) return
    this.#injected('compaction undone by a crash')
    const index = this.#random.whole(outline.compacted.index, this.#compacted.index)
    const term = outline.termAt(index)
    if (term !== undefined && index > outline.compacted.index)
      this.#content.compact({ term, index })
  }

  /** Discards or tears the unsynced write after a crash. */
  #loseOrTear(batch: AppendBatch): void {
    this.#injected('unsynced write lost')
    if (this.#random.chance(0.5)) return
    this.#injected('write torn')
    this.#content.tear(batch, this.#random)
  }

  async load(): Promise<Stored> {
    assert(!this.#isLoaded, 'a storage is loaded only once')
    this.#isLoaded = true
    await this.#wait(this.#latency())
    this.#content.dropTorn()
    return this.#read(() => ({ ...this.#content.load(), ...this.#content.outline.stored() }))
  }

  append(batch: AppendBatch): Promise<void> | undefined {
    assert(!this.#isLogBusy, 'the storage has one append or compact in progress at a time')
    this.#content.outline.checkBatch(batch)
    const isImmediate = this.#immediate.chance(this.#disk.conditions.immediateProbability)
    if (!isImmediate || this.#isCrashed || this.#disk.beforeWrite) return this.#append(batch)
    this.#persist(batch)
    return undefined
  }

  async #append(batch: AppendBatch): Promise<void> {
    this.#isLogBusy = true
    this.#inFlight = batch
    await this.#write(() => {
      this.#inFlight = null
      this.#persist(batch)
    })
    this.#isLogBusy = false
  }

  #persist(batch: AppendBatch): void {
    if (this.#compacted !== null) this.#content.compact(this.#compacted)
    this.#compacted = null
    this.#content.write(batch)
    this.#hooks.persisted(batch)
    this.#disk.onDurable('batch')
  }

  async compact(position: Position): Promise<void> {
    assert(!this.#isLogBusy, 'the storage has one append or compact in progress at a time')
    assert(
      this.#disk.isLogOnly === true || position.index <= this.#disk.snapshotIndex,
      'the storage compacts only what the newest snapshot covers',
    )
    this.#content.outline.checkCompaction(position)
    this.#isLogBusy = true
    await this.#wait(this.#latency())
    if (position.index > (this.#compacted?.index ?? 0)) this.#compacted = position
    this.#isLogBusy = false
  }

  /** Reads log entries. If a write is in progress, may return either the old or the new entries. */
  async entries(
    from: LogIndex,
    to: LogIndex,
    { maxBytes }: { readonly maxBytes: number },
  ): Promise<readonly Entry[]> {
    const read = (): readonly Entry[] => {
      if (this.#compacted !== null && from <= this.#compacted.index)
        throw new RaftError('COMPACTED', `entry ${from} was compacted`)
      this.#content.outline.checkRange(from, to)
      return this.#content.read(from, to, maxBytes)
    }
    return this.#beforeOrAfter(read)
  }

  async writeSnapshot(
    meta: SnapshotMeta,
    chunks: AsyncIterable<Uint8Array>,
    { after = 0 }: { readonly after?: number } = {},
  ): Promise<void> {
    assert(!this.#isSnapshotBusy, 'the storage writes one snapshot at a time')
    if (after === 0) this.#unfinished = []
    assert(
      after === bytesIn(this.#unfinished),
      'a partial snapshot resumes where its stream failed',
    )
    this.#isSnapshotBusy = true
    try {
      const kept = this.#unfinished
      for await (const chunk of chunks) {
        await this.#wait(this.#random.exponential(this.#disk.conditions.meanLatencyMs / 4))
        kept.push(chunk)
      }
      this.#unfinished = []
      await this.#write(() => {
        this.#content.writeSnapshot(meta, kept)
        this.#disk.onDurable('snapshot')
      })
    } finally {
      this.#isSnapshotBusy = false
    }
  }

  async dropUnfinished(): Promise<void> {
    assert(!this.#isSnapshotBusy, 'a partial snapshot is not dropped while it is written')
    this.#unfinished = []
  }

  async readSnapshot(): Promise<StoredSnapshot | null> {
    const snapshot = await this.#beforeOrAfter(() => this.#content.snapshot, { isRequired: false })
    if (snapshot === null) return null
    const { meta, chunks } = snapshot
    return { meta, bytes: bytesIn(chunks), chunks: this.#readChunks(chunks) }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    assert(this.#openReaders === 0, 'a storage is disposed after the readers of its snapshot')
  }

  async *#readChunks(chunks: readonly Checksummed[]): AsyncGenerator<Uint8Array> {
    for (const [at, record] of chunks.entries()) {
      await this.#wait(this.#random.exponential(this.#disk.conditions.meanLatencyMs / 4))
      const open = (): Uint8Array => record.verified(`chunk ${at} of the snapshot`)
      const chunk = this.#read(open, { isRequired: false })
      const cut = this.#random.whole(0, chunk.length)
      if (cut > 0) yield* this.#yieldChunk(chunk.subarray(0, cut))
      if (cut < chunk.length) yield* this.#yieldChunk(chunk.subarray(cut))
    }
  }

  *#yieldChunk(chunk: Uint8Array): Generator<Uint8Array> {
    this.#openReaders += 1
    try {
      yield chunk
    } finally {
      this.#openReaders -= 1
    }
  }

  /** Applies `change` at a random time before resolving. A failed write may still take effect. */
  async #write(change: () => void): Promise<void> {
    if (this.#disk.beforeWrite) await this.#disk.beforeWrite()
    const latency = this.#latency()
    const moment = this.#random.next() * latency
    const fails = this.#random.chance(this.#disk.conditions.failureProbability)
    if (fails) this.#injected('write failed')
    const isLost = fails && this.#random.chance(0.5)
    this.#clock.afterSync(moment, () => {
      if (!this.#isCrashed && !isLost) change()
    })
    await this.#wait(latency)
    if (fails) throw new DiskFailure('the disk failed to write')
  }

  async #beforeOrAfter<Value>(read: () => Value, { isRequired } = REQUIRED): Promise<Value> {
    const before = this.#random.chance(0.5) ? attempt(read) : null
    await this.#wait(this.#latency())
    return this.#read(before ?? read, { isRequired })
  }

  /**
   * Runs a read and throws if the data is corrupt. If `isRequired` is set, the node is then
   * expected to stop. Snapshot reads are exempt, because their transfer may already have been
   * cancelled.
   */
  #read<Value>(read: () => Value, { isRequired } = REQUIRED): Value {
    try {
      if (this.#random.chance(this.#disk.conditions.corruption)) {
        this.#injected('read corrupted')
        throw new DiskCorruption('checksum mismatch in a read')
      }
      return read()
    } catch (error) {
      if (error instanceof DiskCorruption && isRequired) this.#hooks.corrupted()
      throw error
    }
  }

  #latency(): number {
    const { meanLatencyMs, stallProbability, stallMs } = this.#disk.conditions
    const time = this.#random.exponential(meanLatencyMs)
    if (!this.#random.chance(stallProbability)) return time
    this.#injected('write stalled')
    return time + this.#random.next() * stallMs
  }

  /** Sleeps in virtual time. Never resolves after a power loss. */
  async #wait(timeMs: number): Promise<void> {
    if (timeMs === Number.POSITIVE_INFINITY) await never()
    await this.#clock.sleep(timeMs)
    if (this.#isCrashed) await never()
  }
}

function bytesIn(chunks: readonly { readonly length: number }[]): number {
  return chunks.reduce((bytes, chunk) => bytes + chunk.length, 0)
}

function attempt<Value>(read: () => Value): () => Value {
  try {
    const value = read()
    return () => value
  } catch (error) {
    return () => {
      throw error
    }
  }
}

function never(): Promise<never> {
  return new Promise(() => {})
}
