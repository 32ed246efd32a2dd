import type {
  AppendBatch,
  Entry,
  LogIndex,
  Position,
  SnapshotMeta,
  Storage,
  Stored,
  StoredSnapshot,
} from '@coracle/raft-core'
import type { VirtualClock } from '../environment/virtual-clock.ts'
import { isDiskError } from './content.ts'
import type { Disk, DiskHooks } from './disk.ts'
import type { StorageModel } from './storage-model.ts'

interface DiskUnderTest extends Pick<Disk, 'onDurable'> {
  readonly model: StorageModel
  readonly clock: VirtualClock
  readonly breach: (why: string) => void
  settle(stored: Stored): void
  latency(): number
}

/** Writes that were interrupted by a power loss, and may or may not be durable. */
export interface InFlight {
  readonly batch: AppendBatch | null
  readonly snapshot: SnapshotMeta | null
  readonly compaction: Position | null
}

/**
 * Wraps a user-supplied storage until the node stops. Applies each write to a reference model as
 * well, and checks each read against that model.
 */
export class CheckedStorage implements Storage {
  readonly #disk: DiskUnderTest
  readonly #inner: Storage
  readonly #hooks: DiskHooks
  #isCrashed = false
  #batch: AppendBatch | null = null
  #snapshot: SnapshotMeta | null = null
  #compaction: Position | null = null
  #changes = 0

  constructor(disk: DiskUnderTest, inner: Storage, hooks: DiskHooks) {
    this.#disk = disk
    this.#inner = inner
    this.#hooks = hooks
  }

  /** Simulates power loss, after which calls never settle. Returns the in-flight writes. */
  crash(): InFlight {
    this.#isCrashed = true
    return { batch: this.#batch, snapshot: this.#snapshot, compaction: this.#compaction }
  }

  async load(): Promise<Stored> {
    await this.#wait()
    const stored = await this.#unlessCrashed(this.#inner.load())
    this.#disk.settle(stored)
    return stored
  }

  async append(batch: AppendBatch): Promise<void> {
    this.#batch = batch
    this.#changes += 1
    const writing = this.#mustWrite('append', this.#inner.append(batch))
    const reading = this.#readAroundTruncation(batch, writing)
    await writing
    this.#batch = null
    this.#changes += 1
    this.#disk.model.write(batch)
    this.#hooks.persisted(batch)
    this.#disk.onDurable('batch')
    if (reading !== null) await reading
    await this.#wait()
  }

  /**
   * Checks the entries on both sides of a truncation, during the write and after it, because a node
   * rarely reads them. Returns null if the batch truncates nothing.
   */
  #readAroundTruncation(
    { reset, entries }: AppendBatch,
    writing: Promise<void>,
  ): Promise<void> | null {
    const { lastIndex, compactedIndex } = this.#disk.model
    const first = entries[0]?.index ?? Infinity
    if (reset !== null || first > lastIndex) return null
    const from = Math.max(first - 1, compactedIndex + 1)
    const to = Math.min(first + entries.length, lastIndex + 1)
    let isWriting = true
    const ended = (): boolean => (isWriting = false)
    writing.then(ended, ended)
    const read = async (): Promise<void> => {
      const isLast = !isWriting
      await this.entries(from, to, { maxBytes: Number.MAX_SAFE_INTEGER })
      if (!isLast) await read()
    }
    // `entries` has already reported any error that violates the contract.
    return read().catch(() => {})
  }

  async compact(position: Position): Promise<void> {
    this.#compaction = position
    this.#changes += 1
    await this.#mustWrite('compact', this.#inner.compact(position))
    this.#compaction = null
    this.#changes += 1
    this.#disk.model.compact(position)
    await this.#wait()
  }

  async entries(
    from: LogIndex,
    to: LogIndex,
    options: { readonly maxBytes: number },
  ): Promise<readonly Entry[]> {
    const { model, breach } = this.#disk
    const changes = this.#changes
    // A read that is concurrent with a write may return either the old or the new data.
    const before = [model.with(null, null), model.with(this.#batch, null)]
    try {
      const entries = await this.#unlessCrashed(this.#inner.entries(from, to, options))
      const isHeld = [...before, model, model.with(this.#batch, null)].some((some) =>
        some.holds(entries, { from, to }),
      )
      if (!isHeld && this.#changes - changes <= 2)
        breach(`it returns other entries from ${from} to ${to - 1} than it persisted`)
      await this.#wait()
      return entries
    } catch (error) {
      if (!isDiskError(error) && from > model.compactedIndex && to <= model.lastIndex + 1)
        breach(`it fails to read the entries from ${from} to ${to - 1}: ${String(error)}`)
      throw error
    }
  }

  async writeSnapshot(
    meta: SnapshotMeta,
    chunks: AsyncIterable<Uint8Array>,
    options?: { readonly after?: number },
  ): Promise<void> {
    this.#snapshot = meta
    try {
      await this.#unlessCrashed(this.#inner.writeSnapshot(meta, chunks, options))
    } catch (error) {
      this.#snapshot = null
      throw error
    }
    this.#snapshot = null
    this.#disk.model.snapshot = meta
    this.#disk.onDurable('snapshot')
    await this.#wait()
  }

  async dropUnfinished(): Promise<void> {
    await this.#unlessCrashed(this.#inner.dropUnfinished())
  }

  async readSnapshot(): Promise<StoredSnapshot | null> {
    const stored = await this.#unlessCrashed(this.#inner.readSnapshot())
    await this.#wait()
    return stored
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (!this.#isCrashed) await this.#inner[Symbol.asyncDispose]()
  }

  async #wait(): Promise<void> {
    await this.#unlessCrashed(this.#disk.clock.sleep(this.#disk.latency()))
  }

  /** Reports a contract violation if a write fails without an injected disk fault. */
  async #mustWrite(call: string, work: Promise<void> | undefined): Promise<void> {
    try {
      await this.#unlessCrashed(work)
    } catch (error) {
      if (!isDiskError(error)) this.#disk.breach(`its ${call} failed: ${String(error)}`)
      throw error
    }
  }

  /** Awaits `work`, but never settles after a power loss. */
  async #unlessCrashed<Value>(work: Promise<Value> | Value): Promise<Value> {
    try {
      const value = await work
      if (!this.#isCrashed) return value
    } catch (error) {
      if (!this.#isCrashed) throw error
    }
    return new Promise<never>(() => {})
  }
}
