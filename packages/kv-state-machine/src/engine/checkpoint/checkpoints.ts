import { assert, type SnapshotMeta } from '@coracle/raft-core'
import { Writer } from '@coracle/raft-core/codec'
import { Mutex } from '../../tasks/mutex.ts'
import type { Run } from '../../tasks/run.ts'
import type { IoScheduler } from '../../tasks/scheduler.ts'
import { forEach, mapped, type Task } from '../../tasks/task.ts'
import { block, checkHeader, FILE_HEADER, readBlock } from '../files/blocks.ts'
import type { Disk } from '../files/disk.ts'
import { StateDirectory } from '../files/state-directory.ts'
import type { StoredFile } from '../files/stored-file.ts'
import { indexBlocks, indexFile, readIndex } from '../index/index-file.ts'
import type { LogView } from '../log/change-log.ts'
import { assertLog } from '../log/invariants.ts'
import { Pins, type Unpin } from '../log/pins.ts'
import type { Segment } from '../log/segment.ts'
import { Store } from '../mvcc/store.ts'
import { decodeCheckpoint, encodeCheckpoint, type SegmentInfo } from './checkpoint-file.ts'
import { type DiskSizes, findExtent, Flusher, listParts } from './flusher.ts'
import { openSegments } from './open-segments.ts'
import type { EncodableState, HasStore, StateCodec } from './state-codec.ts'

/** A checkpoint that is durable. */
export interface StoredCheckpoint {
  readonly meta: SnapshotMeta
  readonly state: EncodableState
  readonly index: StoredFile
  /** Its own file, and those of its segments. */
  readonly files: readonly StoredFile[]
  /** Everything but the keys, in the format of snapshots. */
  readonly rest: Uint8Array
}

/**
 * What listing a segment counts as, in bytes written. A store of large values has a small index, and
 * would otherwise list all its segments after every few commands.
 */
const COST_PER_SEGMENT = 1024

/**
 * The state on disk: the newest checkpoint and the files that it names. Any other file does not
 * count: it is removed at the next start, and its changes are made again from the Raft log.
 *
 * A crash at any moment leaves a complete state, because of three invariants:
 *
 * 1. A file is durable before it has its name, and never changes afterwards.
 * 2. A checkpoint is written after all files that it names, so its own file commits it.
 * 3. A file is removed only when neither the newest durable checkpoint, nor the log in use, nor a
 *    reader needs it.
 */
export class Checkpoints<State extends HasStore = HasStore> {
  readonly codec: StateCodec<State>
  readonly sizes: DiskSizes
  readonly disk: Disk
  readonly pins: Pins
  readonly #directory: StateDirectory
  readonly #flusher: Flusher
  /** The checkpoint that a start would open. It changes only when the next one is durable. */
  #newest: StoredCheckpoint | null = null
  /**
   * Keeps flushes apart from each other and from the search for unused files. A new file is known
   * to the directory before its segments refer to it, and in between it would look unused.
   */
  readonly #mutex = new Mutex()

  constructor(disk: Disk, sizes: DiskSizes, codec: StateCodec<State>) {
    this.codec = codec
    this.sizes = sizes
    this.#directory = new StateDirectory(disk)
    this.disk = disk
    this.pins = new Pins(this.#directory.obsolete)
    this.#flusher = new Flusher(this.#directory, sizes)
  }

  get newest(): StoredCheckpoint | null {
    return this.#newest
  }

  /** Opens the state of the newest checkpoint in an empty store; null if there is none. */
  async open(store: Store, run: Run): Promise<State | null> {
    const file = await this.#directory.open()
    // Files without a checkpoint may mean that it was lost. They stay until there is a new one, so
    // that their data can still be salvaged.
    if (file === null) return null
    // A damaged checkpoint is an error, even if an older one is still there: the Raft log may have
    // been compacted up to this one.
    await checkHeader(file)
    const { content } = await readBlock(file, FILE_HEADER.byteLength)
    const { meta, rest, ...checkpoint } = decodeCheckpoint(content)
    const index = this.#directory.named(checkpoint.index)
    const files = checkpoint.files.map((info) => this.#directory.named(info))
    const state = await this.codec.decode([rest], store, run.scheduler)
    const segments = await openSegments(checkpoint, { files, revision: store.revision }, run)
    store.loadKeys(
      checkpoint.keys,
      await readIndex(indexBlocks(index), store.leases, run),
      segments,
    )
    this.#newest = { meta, state: this.codec.freeze(state), index, rest, files: [file, ...files] }
    // Nothing is removed until the whole checkpoint has proved readable.
    await this.removeUnused(() => store.freezeLog(), run)
    return state
  }

  /**
   * Makes the current state the newest checkpoint. Resolves when it is durable, with its cost in
   * bytes. The files of the checkpoint before it stay until {@link removeUnused}.
   */
  async write(meta: SnapshotMeta, of: State, run: Run): Promise<number> {
    const { scheduler, signal } = run
    const { store } = of
    // The log, the index and the rest are frozen before the first `await`, so that all three show
    // the same command. Later commands go on while they are written.
    const state = this.codec.freeze(of)
    const pages = indexFile(store.freezeKeys().root, scheduler)
    const { view: keys } = state
    const { files, segments } = await this.#flushing(store, async () => {
      // A restart heals a wrong state in memory, but not one that has been written.
      assert(keys.sweep.next <= keys.end && keys.sweep.end <= keys.end, 'a sweep is within the log')
      await scheduler.run(assertLog(keys.log, keys.revision))
      await this.#flusher.flushAll(keys.log, run)
      return await scheduler.run(describeSegments(keys.log))
    })
    const index = await this.#directory.create('index', pages, signal)
    const rest = await encodeRest(state, scheduler)
    const checkpoint = { meta, keys, index, files, segments, rest }
    const content = block(await scheduler.run(encodeCheckpoint(checkpoint)))
    assert(
      files.every((file) => !file.isRemoved && !this.#directory.obsolete.has(file)),
      'a checkpoint names no file that is being removed',
    )
    // This is the commit. Until the file has its name, a start opens the checkpoint before it.
    const file = await this.#directory.create('checkpoint', [FILE_HEADER, content], signal)
    this.#newest = { meta, state, index, rest, files: [file, ...files] }
    return Math.max(index.bytes + file.bytes, segments.length * COST_PER_SEGMENT)
  }

  /** Flushes all complete segments, so that their memory can be released. */
  flush(store: Store, run: Run): Promise<void> {
    const log = store.freezeLog()
    return this.#flushing(store, () => this.#flusher.flushComplete(log, run))
  }

  /** Flushes segments of another member, and releases their memory. */
  async flushReceived(segments: readonly Segment[], run: Run): Promise<void> {
    const parts = segments.map((segment) => ({ segment, count: segment.count }))
    await this.#mutex.run(() => this.#flusher.write(parts, run))
    // A snapshot can be larger than the memory, so its segments bypass the cache.
    for (const { records } of segments) records.evict()
  }

  /** The size of the records in files that the log in use no longer refers to. */
  unusedBytes({ segments }: LogView): number {
    let bytes = this.#directory.recordBytes
    for (const { records } of segments) bytes -= records.findExtent(0)?.length ?? 0
    return Math.max(bytes, 0)
  }

  /**
   * Removes the files that neither the newest checkpoint nor the log in use needs, which `live`
   * freezes. A pinned file goes with its last pin. No checkpoint may be written or received meanwhile.
   */
  async removeUnused(live: () => LogView, { scheduler, signal }: Run): Promise<void> {
    await this.#mutex.run(async () => {
      this.#directory.keepOnly(await scheduler.run(filesInUse(live(), this.#newest)))
      // Readers pin segments. Those pins must reach the obsolete files before any is removed.
      await scheduler.run(this.pins.pinObsolete())
    })
    // This is outside the mutex. Thousands of files take seconds, in which new segments must be
    // flushed, or commands would wait.
    await this.#directory.removeObsolete(signal)
  }

  /** Keeps a checkpoint readable when there is a newer one. */
  pin({ state, index }: StoredCheckpoint): Unpin {
    return this.pins.pin(state.view.log.segments, [index])
  }

  /** Resolves when no file is being removed any more. */
  close(): Promise<void> {
    return this.#directory.close()
  }

  /** Runs work that flushes what `store` has written until now. */
  async #flushing<Result>(store: Store, work: () => Promise<Result>): Promise<Result> {
    // What commands write during the work is not part of it, and still counts as unflushed.
    const { writtenBytes } = store
    const result = await this.#mutex.run(work)
    store.flushedBytes = writtenBytes
    return result
  }
}

/** The files that must stay (invariant 3), apart from those that only readers need. */
function* filesInUse(
  live: LogView,
  newest: StoredCheckpoint | null,
): Task<ReadonlySet<StoredFile>> {
  const used = new Set(newest === null ? [] : [newest.index, ...newest.files])
  // The files that the checkpoint names are for a start. Its frozen log is for transfers, and may
  // refer to others, because a flush can move a segment after the checkpoint was written.
  for (const { segments } of newest === null ? [live] : [live, newest.state.view.log])
    yield* forEach(segments, ({ records }) => {
      const extent = records.findExtent(0)
      if (extent !== null) used.add(extent.file)
    })
  return used
}

const NO_KEYS = new Store({ atOnce: 0, perCommand: 1 }).freezeHistory()

/** Encodes all that is not in segments or in the index, as a snapshot of a store without keys. */
async function encodeRest(state: EncodableState, scheduler: IoScheduler): Promise<Uint8Array> {
  const view = { ...state.view, log: NO_KEYS.log, sweep: NO_KEYS.sweep }
  const writer = new Writer()
  for await (const chunk of state.encode(view, scheduler)) writer.raw(chunk)
  return writer.finish()
}

/** The segments of a log that is stored completely, and their files. */
function* describeSegments(log: LogView): Task<{
  readonly files: readonly StoredFile[]
  readonly segments: readonly SegmentInfo[]
}> {
  const files = new Map<StoredFile, number>()
  const segments = yield* mapped(yield* listParts(log), (part): SegmentInfo => {
    const extent = findExtent(part)
    assert(extent !== null, 'a checkpoint names segments that are in files')
    const file = files.get(extent.file) ?? files.size
    files.set(extent.file, file)
    return { file, at: extent.at, count: part.count, dead: part.segment.dead }
  })
  return { files: [...files.keys()], segments }
}
