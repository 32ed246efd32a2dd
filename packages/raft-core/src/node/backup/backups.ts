import type { UnloadContext } from '../../contracts/group-context.ts'
import type { StoredSnapshot } from '../../contracts/storage.ts'
import { assert, RaftError } from '../../errors.ts'
import type { NodeOptions } from '../../options.ts'
import { AbortScope, unlessAborted } from '../../platform/waiting.ts'
import type { LogIndex, SnapshotMeta } from '../../types.ts'
import type { BackupOptions, ReadOptions, Waiting } from '../requests.ts'
import type { Lifetime } from '../scheduling/lifetime.ts'
import type { StateSnapshots } from '../snapshots/state-snapshots.ts'
import { encodeBackup } from './backup-format.ts'

/**
 * How long a reader may keep a replaced snapshot on the disk without requesting a chunk. A multipart upload
 * requests none while it sends its parts, which takes minutes on a slow link.
 */
const MAX_STALL_MS = 600_000
/** With more replaced snapshots than this, the shorter limit applies. */
const MAX_REPLACED = 2
const SHORT_STALL_MS = 1_000

interface Dependencies {
  readonly node: {
    read(options: ReadOptions): Promise<LogIndex>
    snapshot(waiting: Waiting): Promise<SnapshotMeta>
  }
  readonly snapshots: Pick<StateSnapshots, 'read'>
  readonly applier: { readonly isRestoring: boolean }
  readonly lifetime: Pick<Lifetime, 'signal' | 'spawn'>
  readonly options: Pick<NodeOptions, 'tickMs'>
  readonly unloading: UnloadContext | undefined
}

interface Reader {
  /** The index of the snapshot that is being read, or Infinity until it is open. */
  index: LogIndex
  /** The time since the reader received a chunk, or null while it waits for the next one. */
  stalledMs: number | null
  /** Aborting it fails the backup, and closes the snapshot. */
  readonly scope: AbortScope
}

/**
 * Streams a node's snapshots as backups. A backup delays neither later snapshots nor log compaction, so it
 * uses disk space only after its snapshot has been replaced.
 */
export class Backups {
  readonly #parts: Dependencies
  readonly #readers = new Set<Reader>()

  constructor(parts: Dependencies) {
    this.#parts = parts
    parts.unloading?.users.push(() => this.#readers.size > 0)
  }

  async *stream({ encode = encodeBackup, ...options }: BackupOptions): AsyncGenerator<Uint8Array> {
    const scope = new AbortScope(this.#parts.lifetime.signal, options.signal)
    const { signal } = scope
    signal.throwIfAborted()
    const reader: Reader = { index: Infinity, stalledMs: null, scope }
    this.#readers.add(reader)
    signal.addEventListener('abort', () => this.#readers.delete(reader))
    try {
      const { meta, chunks } = await this.#openCurrent({ ...options, signal })
      reader.index = meta.position.index
      for await (const chunk of encode(meta.position, chunks)) {
        signal.throwIfAborted()
        reader.stalledMs = 0
        yield chunk
        reader.stalledMs = null
      }
    } finally {
      scope.abort()
    }
  }

  /** Whether a backup reads a snapshot before `snapshotIndex`, so that its stalls must be timed. */
  needsTicks(snapshotIndex: LogIndex): boolean {
    return this.#readersBefore(snapshotIndex).length > 0
  }

  /** Fails the stalled backups of snapshots before `snapshotIndex`, starting with the longest stall. */
  tick(snapshotIndex: LogIndex): void {
    const outdated = this.#readersBefore(snapshotIndex)
    for (const reader of outdated.sort((a, b) => (b.stalledMs ?? 0) - (a.stalledMs ?? 0))) {
      if (reader.stalledMs === null) continue
      reader.stalledMs += this.#parts.options.tickMs
      // Each cancellation can free a snapshot, and so spare the remaining readers.
      const replaced = new Set(this.#readersBefore(snapshotIndex).map(({ index }) => index))
      const limitMs = replaced.size > MAX_REPLACED ? SHORT_STALL_MS : MAX_STALL_MS
      if (reader.stalledMs < limitMs) continue
      const why = `the backup was not read for ${limitMs} ms, and was cancelled to free disk space`
      reader.scope.abort(new RaftError('UNAVAILABLE', `${why}: discard it, and start another`))
    }
  }

  #readersBefore(snapshotIndex: LogIndex): Reader[] {
    return [...this.#readers].filter(({ index }) => index < snapshotIndex)
  }

  async #openCurrent(
    options: ReadOptions & { readonly signal: AbortSignal },
  ): Promise<StoredSnapshot> {
    const { node, applier, lifetime } = this.#parts
    for (;;) {
      const attempt = new AbortScope(options.signal)
      attempt.signal.throwIfAborted()
      await node.read(options)
      const { position } = await node.snapshot(options)
      // A durable state machine must not be called while it adopts a snapshot.
      if (!applier.isRestoring) {
        const opening = this.#open(attempt.signal)
        // Closing the node waits for the storage. A failure concerns only the caller.
        lifetime.spawn(Promise.allSettled([opening]))
        const snapshot = await unlessAborted(opening, attempt.signal)
        // A sync point may have discarded the snapshot in the meantime.
        if (snapshot.meta.position.index >= position.index) return snapshot
      }
      attempt.abort()
    }
  }

  /** Opens the latest snapshot, and closes it when the signal aborts, even if its reader never returns. */
  async #open(signal: AbortSignal): Promise<StoredSnapshot> {
    const { snapshots, lifetime } = this.#parts
    signal.throwIfAborted()
    const snapshot = await snapshots.read()
    assert(snapshot !== null, 'a snapshot that was taken can be read')
    const source = snapshot.chunks[Symbol.asyncIterator]()
    const close = async (): Promise<unknown> => await source.return?.()
    if (signal.aborted) await close()
    else signal.addEventListener('abort', () => lifetime.spawn(close()))
    // A closed source looks complete, and a truncated backup must not get a valid checksum.
    const next = async (): Promise<IteratorResult<Uint8Array>> => {
      signal.throwIfAborted()
      return await unlessAborted(Promise.resolve(source.next()), signal)
    }
    const { meta, bytes } = snapshot
    return { meta, bytes, chunks: { [Symbol.asyncIterator]: () => ({ next }) } }
  }
}
