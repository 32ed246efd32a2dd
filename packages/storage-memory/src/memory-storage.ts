import {
  type AppendBatch,
  type AsyncStorage,
  type Closable,
  type Entry,
  type HardState,
  INITIAL_HARD_STATE,
  type LogIndex,
  LogOutline,
  type Owner,
  type Position,
  RaftError,
  type SnapshotMeta,
  type Stored,
  type StoredSnapshot,
} from '@coracle/raft-core'
import { checkBytes, checkObject, checkOptional } from '@coracle/raft-core/checks'

/**
 * A simulated disk in memory. Its content survives the storages that are opened on it, one at a
 * time.
 */
export interface MemoryDisk {
  /**
   * Opens a storage with the content of the disk. Throws if the last one was neither disposed nor
   * crashed.
   */
  open(): AsyncStorage
  /**
   * Simulates a power loss: unsynced writes are lost, and the open storage cannot be used any more.
   * Its pending calls never settle.
   */
  crash(): void
}

/** A {@link MemoryDisk} whose storages have `close`. */
export interface ClosableMemoryDisk extends MemoryDisk {
  open(): AsyncStorage & Closable
}

export interface MemoryDiskOptions {
  /**
   * Simulates fsync: awaited before a write takes effect. A crash meanwhile loses the write; a
   * rejection fails it. Default: resolves at once.
   */
  readonly sync?: () => Promise<void>
}

/** A storage for a node that may lose all data when it is disposed. */
export function memoryStorage(): AsyncStorage & Closable {
  return memoryDisk().open()
}

/** A disk in memory, for tests that reopen a storage or crash it. */
export function memoryDisk(options: MemoryDiskOptions = {}): ClosableMemoryDisk {
  checkObject('options', options)
  checkOptional(options, { sync: 'function' })
  const content = new Content()
  let current: MemoryStorage | null = null
  return {
    open() {
      if (current?.state === 'open') throw new Error('the disk is in use by another storage')
      current = new MemoryStorage(content, options.sync ?? null)
      return current
    },
    crash() {
      current?.crash()
    },
  }
}

/** The durable content of the disk. It does not contain writes that are not durable yet. */
class Content {
  hardState: HardState = INITIAL_HARD_STATE
  owner: Owner | null = null
  readonly outline: LogOutline = new LogOutline()
  snapshot: { readonly meta: SnapshotMeta; readonly chunks: readonly Uint8Array[] } | null = null
  /** The entries of the log, preceded by compacted ones that are not removed yet. */
  readonly #entries: Entry[] = []
  /** The index of the first element of `#entries`. */
  #base: LogIndex = 1

  write(batch: AppendBatch): void {
    const { reset, entries, hardState, owner } = batch
    this.outline.append(batch)
    if (reset !== null) {
      this.#entries.length = 0
      this.#base = reset.index + 1
    }
    const first = entries[0]
    if (first !== undefined) {
      this.#entries.length = first.index - this.#base
      for (const entry of entries) this.#entries.push(entry)
    }
    if (hardState !== null) this.hardState = hardState
    if (owner !== undefined) this.owner = owner
  }

  read(from: LogIndex, to: LogIndex, maxBytes: number): readonly Entry[] {
    const start = from - this.#base
    let end = start
    for (let bytes = 0; end < to - this.#base; end++) {
      bytes += this.#entries[end]?.data.byteLength ?? 0
      if (bytes > maxBytes && end > start) break
    }
    return this.#entries.slice(start, end)
  }

  /**
   * Removing the first elements of an array moves all others. So compacted entries are removed only
   * when they are at least half of the array, which makes the amortized cost constant per entry.
   */
  compact(position: Position): void {
    this.outline.compact(position)
    const compacted = this.outline.compacted.index + 1 - this.#base
    if (compacted * 2 < this.#entries.length) return
    this.#entries.splice(0, compacted)
    this.#base += compacted
  }
}

class MemoryStorage implements AsyncStorage {
  state: 'open' | 'disposed' | 'crashed' = 'open'
  readonly #content: Content
  readonly #sync: (() => Promise<void>) | null
  #isLoaded = false
  /** The received part of an interrupted snapshot. */
  #unfinished: Uint8Array[] = []
  /** A compaction becomes durable with the next append, so that a crash before that undoes it. */
  #compaction: Position | null = null

  constructor(content: Content, sync: (() => Promise<void>) | null) {
    this.#content = content
    this.#sync = sync
  }

  async load(): Promise<Stored> {
    this.#checkOpen()
    if (this.#isLoaded) throw new TypeError('a storage can be loaded only once')
    this.#isLoaded = true
    const { hardState, snapshot, outline, owner } = this.#content
    return { hardState, snapshot: snapshot?.meta ?? null, ...outline.stored(), owner }
  }

  async append(batch: AppendBatch): Promise<void> {
    this.#checkOpen()
    this.#applyCompaction()
    this.#content.outline.checkBatch(batch)
    await this.#synced()
    this.#content.write(batch)
  }

  async entries(
    from: LogIndex,
    to: LogIndex,
    { maxBytes }: { readonly maxBytes: number },
  ): Promise<readonly Entry[]> {
    this.#checkOpen()
    this.#content.outline.checkRange(from, to)
    if (this.#compaction !== null && from <= this.#compaction.index)
      throw new RaftError('COMPACTED', `entry ${from} is compacted`)
    return this.#content.read(from, to, maxBytes)
  }

  async compact(position: Position): Promise<void> {
    this.#checkOpen()
    this.#content.outline.checkCompaction(position)
    if (position.index > (this.#compaction?.index ?? 0)) this.#compaction = position
  }

  async writeSnapshot(
    meta: SnapshotMeta,
    chunks: AsyncIterable<Uint8Array>,
    { after = 0 }: { readonly after?: number } = {},
  ): Promise<void> {
    this.#checkOpen()
    const keptBytes = bytesIn(this.#unfinished)
    if (after !== 0 && after !== keptBytes)
      throw new RangeError(`cannot resume after ${after} bytes: ${keptBytes} bytes are kept`)
    const kept = after === 0 ? [] : this.#unfinished
    this.#unfinished = kept
    for await (const chunk of chunks) {
      checkBytes('a chunk', chunk)
      kept.push(chunk)
    }
    this.#unfinished = []
    await this.#synced()
    this.#content.snapshot = { meta, chunks: kept }
  }

  async dropUnfinished(): Promise<void> {
    this.#checkOpen()
    this.#unfinished = []
  }

  async readSnapshot(): Promise<StoredSnapshot | null> {
    this.#checkOpen()
    const { snapshot } = this.#content
    if (snapshot === null) return null
    const { meta, chunks } = snapshot
    return { meta, bytes: bytesIn(chunks), chunks: stream(chunks) }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  async close(): Promise<void> {
    if (this.state !== 'open') return
    this.#applyCompaction()
    this.state = 'disposed'
  }

  crash(): void {
    if (this.state === 'open') this.state = 'crashed'
  }

  /** Resolves when the next write may take effect; never, if a crash comes first. */
  async #synced(): Promise<void> {
    if (this.#sync !== null) await this.#sync()
    if (this.state === 'crashed') await new Promise<never>(() => {})
  }

  #applyCompaction(): void {
    if (this.#compaction !== null) this.#content.compact(this.#compaction)
    this.#compaction = null
  }

  #checkOpen(): void {
    if (this.state !== 'open') throw new RaftError('STOPPED', `the storage was ${this.state}`)
  }
}

function bytesIn(chunks: readonly Uint8Array[]): number {
  return chunks.reduce((bytes, chunk) => bytes + chunk.byteLength, 0)
}

async function* stream(chunks: readonly Uint8Array[]): AsyncGenerator<Uint8Array> {
  yield* chunks
}
