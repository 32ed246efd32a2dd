import { checkBytes } from '../arguments/checks.ts'
import type { Storage, StoredSnapshot } from '../contracts/storage.ts'
import { RaftError } from '../errors.ts'
import type { SnapshotMeta } from '../types.ts'
import { isDiskFull } from './disk-space.ts'

/** Each storage adds the location of the data. */
interface Committed {
  readonly meta: SnapshotMeta
  readonly bytes: number
}

/** A snapshot that is being written. */
export interface SnapshotDraft<Snapshot> {
  add(chunk: Uint8Array): Promise<void>
  /** Makes the data durable. The previous snapshot is still the latest one. */
  finish(committed: Committed): Promise<Snapshot>
  /** Deletes the data. */
  discard(): Promise<void>
}

/** Where a storage keeps its snapshots. */
export interface SnapshotMedium<Snapshot> {
  create(options: { readonly isDisposable: boolean }): Promise<SnapshotDraft<Snapshot>>
  /** Makes a finished snapshot the latest one, atomically and durably. */
  commit(snapshot: Snapshot): Promise<void>
  read(snapshot: Snapshot): AsyncIterable<Uint8Array>
  /** Called for a replaced snapshot that cannot be removed yet, because it has readers. */
  retire?(snapshot: Snapshot): Promise<void>
  remove(snapshot: Snapshot): Promise<void>
  /** Calls `close` if `reader` is garbage-collected, and reports its error. */
  closeIfAbandoned(reader: object, close: () => Promise<void>): void
}

/**
 * The rules for snapshots that the on-disk storages share: an interrupted write can resume, a snapshot
 * that does not fit is discarded, and a replaced snapshot is removed after its last reader.
 */
export class SnapshotManager<Snapshot extends Committed> {
  readonly #medium: SnapshotMedium<Snapshot>
  #newest: Snapshot | null
  #unfinished: { readonly draft: SnapshotDraft<Snapshot>; bytes: number } | null = null
  /** The number of readers of each snapshot that has any. */
  readonly #readers = new Map<Snapshot, number>()
  readonly #removals = new Set<Promise<void>>()
  #isClosed = false

  constructor(medium: SnapshotMedium<Snapshot>, newest: Snapshot | null) {
    this.#medium = medium
    this.#newest = newest
  }

  get newest(): SnapshotMeta | null {
    return this.#newest?.meta ?? null
  }

  /** Implements {@link Storage.writeSnapshot}. */
  async write(
    meta: SnapshotMeta,
    chunks: AsyncIterable<Uint8Array>,
    { after = 0, isDisposable = false }: Parameters<Storage['writeSnapshot']>[2] = {},
  ): Promise<void> {
    const keptBytes = this.#unfinished?.bytes ?? 0
    if (after !== 0 && after !== keptBytes)
      throw new RangeError(`cannot resume after ${after} bytes: ${keptBytes} bytes were kept`)
    if (after === 0) await this.dropUnfinished()
    this.#unfinished ??= { draft: await this.#medium.create({ isDisposable }), bytes: 0 }
    const unfinished = this.#unfinished
    for await (const chunk of chunks) {
      checkBytes('a chunk', chunk)
      await this.#discardingIfFull(unfinished.draft.add(chunk))
      unfinished.bytes += chunk.byteLength
    }
    const { draft, bytes } = unfinished
    const snapshot = await this.#discardingIfFull(draft.finish({ meta, bytes }))
    // Closing has discarded the data.
    if (this.#isClosed) throw new RaftError('STOPPED', 'the storage was disposed')
    // A commit that fails may still have taken effect, so the data must stay.
    this.#unfinished = null
    await this.#medium.commit(snapshot)
    const old = this.#newest
    this.#newest = snapshot
    if (old !== null) await this.#replace(old)
  }

  async dropUnfinished(): Promise<void> {
    const unfinished = this.#unfinished
    this.#unfinished = null
    await unfinished?.draft.discard()
  }

  read(): StoredSnapshot | null {
    const snapshot = this.#newest
    if (snapshot === null) return null
    const source = this.#medium.read(snapshot)[Symbol.asyncIterator]()
    const release = this.#hold(snapshot)
    const close = async (): Promise<void> => {
      try {
        await source.return?.()
      } finally {
        await release()
      }
    }
    const unread = [closing(source, close)]
    for (const reader of unread) this.#medium.closeIfAbandoned(reader, close)
    const chunks = { [Symbol.asyncIterator]: () => unread.pop() ?? this.#readAgain(snapshot) }
    return { meta: snapshot.meta, bytes: snapshot.bytes, chunks }
  }

  /** Nothing is deleted after closing, because another process may then own the directory. */
  async close(): Promise<void> {
    this.#isClosed = true
    await Promise.allSettled(this.#removals)
    await this.dropUnfinished()
  }

  #readAgain(snapshot: Snapshot): AsyncIterator<Uint8Array> {
    const again = snapshot === this.#newest ? this.read() : null
    if (again === null) throw new TypeError('a replaced snapshot can be read only once')
    return again.chunks[Symbol.asyncIterator]()
  }

  async #discardingIfFull<Result>(work: Promise<Result>): Promise<Result> {
    try {
      return await work
    } catch (error) {
      if (isDiskFull(error)) await this.dropUnfinished()
      throw error
    }
  }

  /** Holds the snapshot too, so that its last reader does not remove it while it is being retired. */
  async #replace(old: Snapshot): Promise<void> {
    const hasReaders = this.#readers.has(old)
    const release = this.#hold(old)
    if (hasReaders) await this.#medium.retire?.(old)
    await release()
  }

  /** Keeps a snapshot until the returned function is called. */
  #hold(snapshot: Snapshot): () => Promise<void> {
    this.#readers.set(snapshot, (this.#readers.get(snapshot) ?? 0) + 1)
    let isHeld = true
    return async () => {
      if (!isHeld) return
      isHeld = false
      const others = (this.#readers.get(snapshot) ?? 1) - 1
      if (others > 0) this.#readers.set(snapshot, others)
      else this.#readers.delete(snapshot)
      if (others > 0 || this.#isClosed || snapshot === this.#newest) return
      const removal = this.#medium.remove(snapshot)
      this.#removals.add(removal)
      await removal.finally(() => this.#removals.delete(removal))
    }
  }
}

/** Calls `close` when the stream ends. A generator would not if it is closed before its first read. */
function closing(
  source: AsyncIterator<Uint8Array>,
  close: () => Promise<void>,
): AsyncIterableIterator<Uint8Array> {
  return {
    async next() {
      let isDone = true
      try {
        const next = await source.next()
        isDone = next.done === true
        return next
      } finally {
        if (isDone) await close()
      }
    },
    return: () => close().then(() => ({ done: true, value: undefined })),
    [Symbol.asyncIterator]() {
      return this
    },
  }
}
