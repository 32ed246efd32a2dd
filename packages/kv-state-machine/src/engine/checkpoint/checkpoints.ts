import type { SnapshotMeta } from '@coracle/raft-core'
import { assert, Writer } from '@coracle/raft-core/internal'
import { Mutex } from '../../tasks/mutex.ts'
import type { Run } from '../../tasks/run.ts'
import type { IoScheduler } from '../../tasks/scheduler.ts'
import { forEach, mapped, type Task } from '../../tasks/task.ts'
import { checkHeader } from '../files/blocks.ts'
import type { Disk } from '../files/disk.ts'
import { StateDirectory } from '../files/state-directory.ts'
import type { StoredFile } from '../files/stored-file.ts'
import { indexBlocks, indexFile, readIndex } from '../index/index-file.ts'
import type { LogView } from '../log/change-log.ts'
import { assertLog } from '../log/invariants.ts'
import { Pins, type Unpin } from '../log/pins.ts'
import type { Segment } from '../log/segment.ts'
import { MvccStore } from '../mvcc/mvcc-store.ts'
import { encodeCheckpoint, readCheckpointFile, type SegmentInfo } from './checkpoint-file.ts'
import { type DiskSizes, findExtent, Flusher, listSlices } from './flusher.ts'
import { openSegments } from './open-segments.ts'
import type { EncodableState, HasMvcc, StateCodec } from './state-codec.ts'

/** A checkpoint that has been persisted. */
export interface StoredCheckpoint {
  readonly meta: SnapshotMeta
  readonly state: EncodableState
  readonly index: StoredFile
  /** The checkpoint file and its segment files. */
  readonly files: readonly StoredFile[]
  /** All state other than keys, such as leases and users, in snapshot format. */
  readonly rest: Uint8Array
}

/**
 * The minimum number of bytes that each segment contributes to the checkpoint size reported to
 * Raft. The checkpoint interval is proportional to that size. Without a minimum, a store with few
 * keys and large values would be checkpointed too often.
 */
const COST_PER_SEGMENT = 1024

/**
 * Manages the on-disk state: the latest checkpoint and the files it references. Unreferenced files
 * are deleted at startup, and their changes are replayed from the Raft log.
 *
 * Three invariants make the state crash-consistent:
 *
 * 1. A file is synced before it gets its final name, and is immutable afterwards.
 * 2. The checkpoint file is written after all files it references, and acts as the commit record.
 * 3. A file is deleted only when it is not referenced by the latest durable checkpoint, the change
 *    log or any reader.
 */
export class Checkpoints<State extends HasMvcc = HasMvcc> {
  readonly codec: StateCodec<State>
  readonly sizes: DiskSizes
  readonly disk: Disk
  readonly pins: Pins
  readonly #directory: StateDirectory
  readonly #flusher: Flusher
  /** The latest durable checkpoint, which recovery would use. */
  #newest: StoredCheckpoint | null = null
  /**
   * Prevents the scan for unused files from running during a flush. A newly flushed file is briefly
   * unreferenced, so the scan could otherwise delete it.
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

  /** Loads the latest checkpoint into an empty store. Returns null if there is no checkpoint. */
  async open(mvcc: MvccStore, run: Run): Promise<State | null> {
    const file = await this.#directory.open()
    // There is no checkpoint file, possibly because it was deleted by accident. Keep the data files
    // until the next checkpoint, so that an operator can still recover them.
    if (file === null) return null
    // If this checkpoint is corrupt, fail instead of loading an older one. The Raft log may no
    // longer contain the entries needed to catch up from an older checkpoint.
    await checkHeader(file)
    const { meta, rest, ...checkpoint } = await readCheckpointFile(file)
    const index = this.#directory.named(checkpoint.index)
    const files = checkpoint.files.map((info) => this.#directory.named(info))
    const state = await this.codec.decode([rest], mvcc, run.scheduler)
    const segments = await openSegments(checkpoint, { files, revision: mvcc.revision }, run)
    mvcc.loadKeys(checkpoint.keys, await readIndex(indexBlocks(index), mvcc.leases, run), segments)
    this.#newest = { meta, state: this.codec.freeze(state), index, rest, files: [file, ...files] }
    // Delete unused files only after the checkpoint has loaded successfully.
    await this.removeUnused(() => mvcc.freezeLog(), run)
    return state
  }

  /**
   * Writes a checkpoint of the current state. Once the checkpoint is durable, resolves with a size
   * estimate in bytes, which is used to schedule the next checkpoint. Call {@link removeUnused}
   * afterwards to delete the old files.
   */
  async write(meta: SnapshotMeta, of: State, run: Run): Promise<number> {
    const { scheduler, signal } = run
    const { mvcc } = of
    // Capture an immutable view of the state before the first `await`, because commands continue to
    // be applied while the checkpoint is written.
    const state = this.codec.freeze(of)
    const pages = indexFile(mvcc.freezeKeys().root, scheduler)
    const { view: keys } = state
    const { files, segments } = await this.#flushing(mvcc, async () => {
      // Check invariants before writing. A restart clears corruption in memory, but cannot fix a
      // corrupt checkpoint.
      assert(
        keys.sweep.next <= keys.end && keys.sweep.end <= keys.end,
        'compaction progress is within the log',
      )
      await scheduler.run(assertLog(keys.log, keys.revision))
      await this.#flusher.flushAll(keys.log, run)
      return await scheduler.run(describeSegments(keys.log))
    })
    const index = await this.#directory.create('index', pages, signal)
    const rest = await encodeRest(state, scheduler)
    const checkpoint = { meta, keys, index, files, segments, rest }
    const content = await scheduler.run(encodeCheckpoint(checkpoint))
    assert(
      files.every((file) => !file.isRemoved && !this.#directory.obsolete.has(file)),
      'a checkpoint references no obsolete files',
    )
    // Writing this file commits the checkpoint. After a crash before this point, recovery uses the
    // previous checkpoint.
    const file = await this.#directory.create('checkpoint', content, signal)
    this.#newest = { meta, state, index, rest, files: [file, ...files] }
    return Math.max(index.bytes + file.bytes, segments.length * COST_PER_SEGMENT)
  }

  /** Writes all full segments to disk, so that their memory can be freed. */
  flush(mvcc: MvccStore, run: Run): Promise<void> {
    const log = mvcc.freezeLog()
    return this.#flushing(mvcc, () => this.#flusher.flushComplete(log, run))
  }

  /** Flushes segments received from another member and releases their memory. */
  async flushReceived(segments: readonly Segment[], run: Run): Promise<void> {
    const parts = segments.map((segment) => ({ segment, count: segment.count }))
    await this.#mutex.run(() => this.#flusher.write(parts, run))
    // Evict the flushed segments immediately, because the received snapshot may not fit in memory.
    for (const { records } of segments) records.evict()
  }

  /** Returns the disk space used by obsolete segments, in bytes. */
  unusedBytes({ segments }: LogView): number {
    let bytes = this.#directory.recordBytes
    for (const { records } of segments) bytes -= records.findExtent(0)?.length ?? 0
    return Math.max(bytes, 0)
  }

  /**
   * Deletes files that neither the latest checkpoint nor the current change log references. If a
   * reader has pinned a file, deletion waits until the file is unpinned. Do not call this while a
   * checkpoint is being written or received.
   */
  async removeUnused(live: () => LogView, { scheduler, signal }: Run): Promise<void> {
    await this.#mutex.run(async () => {
      this.#directory.keepOnly(await scheduler.run(filesInUse(live(), this.#newest)))
      // Before deleting obsolete files, pin the files that readers still need.
      await scheduler.run(this.pins.pinObsolete())
    })
    // Delete outside the mutex. Deleting thousands of files takes seconds, and blocking flushes
    // that long would stall writes.
    await this.#directory.removeObsolete(signal)
  }

  /** Pins a checkpoint's files, so that they are not deleted when a newer checkpoint is written. */
  pin({ state, index }: StoredCheckpoint): Unpin {
    return this.pins.pin(state.view.log.segments, [index])
  }

  /** Waits for in-flight file deletions. */
  close(): Promise<void> {
    return this.#directory.close()
  }

  /** Runs a flush under the mutex, then advances the store's `flushedBytes`. */
  async #flushing<Result>(mvcc: MvccStore, work: () => Promise<Result>): Promise<Result> {
    // Read `writtenBytes` before flushing, because the flush does not include concurrent writes.
    const { writtenBytes } = mvcc
    const result = await this.#mutex.run(work)
    mvcc.flushedBytes = writtenBytes
    return result
  }
}

/**
 * Returns the files referenced by the current change log or the latest checkpoint. Files pinned by
 * readers are tracked separately.
 */
function* filesInUse(
  live: LogView,
  newest: StoredCheckpoint | null,
): Task<ReadonlySet<StoredFile>> {
  const used = new Set(newest === null ? [] : [newest.index, ...newest.files])
  // Also keep the files that currently hold the checkpoint's segments, because snapshot transfers
  // read them. These can differ from `newest.files` if a later flush moved a segment.
  for (const { segments } of newest === null ? [live] : [live, newest.state.view.log])
    yield* forEach(segments, ({ records }) => {
      const extent = records.findExtent(0)
      if (extent !== null) used.add(extent.file)
    })
  return used
}

const NO_KEYS = new MvccStore({ atOnce: 0, perCommand: 1 }).freezeHistory()

/** Encodes the state other than keys, such as leases and users, in snapshot format. */
async function encodeRest(state: EncodableState, scheduler: IoScheduler): Promise<Uint8Array> {
  const view = { ...state.view, log: NO_KEYS.log, sweep: NO_KEYS.sweep }
  const writer = new Writer()
  for await (const chunk of state.encode(view, scheduler)) writer.raw(chunk)
  return writer.finish()
}

/** Lists the segments and files of a fully flushed change log. */
function* describeSegments(log: LogView): Task<{
  readonly files: readonly StoredFile[]
  readonly segments: readonly SegmentInfo[]
}> {
  const files = new Map<StoredFile, number>()
  const segments = yield* mapped(yield* listSlices(log), (part): SegmentInfo => {
    const extent = findExtent(part)
    assert(extent !== null, 'a checkpoint references only flushed segments')
    const file = files.get(extent.file) ?? files.size
    files.set(extent.file, file)
    return { file, at: extent.at, count: part.count, dead: part.segment.dead }
  })
  return { files: [...files.keys()], segments }
}
