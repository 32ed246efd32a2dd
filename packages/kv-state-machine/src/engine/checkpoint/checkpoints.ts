import { assert, type SnapshotMeta } from '@coracle/raft-core'
import { CodecError, Writer } from '@coracle/raft-core/codec'
import { nextTurn, type Run } from '../../tasks/run.ts'
import { forEach, mapped, type Task, type TaskScheduler } from '../../tasks/task.ts'
import { block, checkHeader, FILE_HEADER, readBlock } from '../files/blocks.ts'
import { StateDirectory } from '../files/state-directory.ts'
import type { Disk, StoredFile } from '../files/stored-file.ts'
import { indexBlocks, indexFile, readIndex } from '../index/index-file.ts'
import type { LogView } from '../log/change-log.ts'
import { RecordBytes } from '../log/record-bytes.ts'
import { readSegments, type StoredSegment } from '../log/segment-file.ts'
import { Segment } from '../log/segment.ts'
import { Store } from '../mvcc/store.ts'
import { decodeCheckpoint, encodeCheckpoint, type SegmentInfo } from './checkpoint-file.ts'
import { type DiskSizes, Flusher, partsOf, placeOf } from './flusher.ts'
import type { EncodableState, HasStore, StateCodec } from './state-codec.ts'

/** A checkpoint that is durable. */
export interface StoredCheckpoint {
  readonly meta: SnapshotMeta
  readonly state: EncodableState
  readonly index: StoredFile
  /** Everything but the keys, in the format of snapshots. */
  readonly rest: Uint8Array
}

/** Files that must not be removed: these, and those in which the segments of a log are. */
interface Hold {
  readonly log: LogView
  readonly files: readonly StoredFile[]
}

/**
 * What listing a segment counts as, in bytes written. A store of large values has a small index, and
 * would otherwise list all its segments after every few commands.
 */
const COST_PER_SEGMENT = 1024

/**
 * The state on disk: the newest checkpoint and the files that it names. Any other file does not
 * exist: it is removed at the next start, and its changes are made again from the Raft log.
 */
export class Checkpoints<State extends HasStore = HasStore> {
  readonly codec: StateCodec<State>
  readonly sizes: DiskSizes
  readonly #directory: StateDirectory
  readonly #flusher: Flusher
  #newest: StoredCheckpoint | null = null
  #releaseNewest: () => void = () => {}
  readonly #holds = new Set<Hold>()
  /** One call stores segments or finds unused files at a time. */
  #writing: Promise<unknown> = Promise.resolve()

  constructor(disk: Disk, sizes: DiskSizes, codec: StateCodec<State>) {
    this.codec = codec
    this.sizes = sizes
    this.#directory = new StateDirectory(disk)
    this.#flusher = new Flusher(this.#directory, sizes)
  }

  get newest(): StoredCheckpoint | null {
    return this.#newest
  }

  /** Opens the state of the newest checkpoint in an empty store; null if there is none. */
  async open(store: Store, run: Run): Promise<State | null> {
    const file = await this.#directory.open()
    // The checkpoint may be lost, so the other files stay until there is a new one.
    if (file === null) return null
    await checkHeader(file)
    const { content } = await readBlock(file, FILE_HEADER.byteLength)
    const { meta, rest, ...checkpoint } = decodeCheckpoint(content)
    const index = this.#directory.named(checkpoint.index)
    const files = checkpoint.files.map((info) => this.#directory.named(info))
    const state = await this.codec.decode([rest], store, run.scheduler)
    const segments = await openSegments(checkpoint.segments, files, run)
    store.loadKeys(
      checkpoint.keys,
      await readIndex(indexBlocks(index), store.leases, run),
      segments,
    )
    this.#replaceNewest({ meta, state: this.codec.freeze(state), index, rest }, [file, ...files])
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
    const state = this.codec.freeze(of)
    const pages = indexFile(store.freezeKeys().root, scheduler)
    const { view: keys } = state
    const { files, segments } = await this.#flushing(store, async () => {
      await this.#flusher.flushAll(keys.log, run)
      return await scheduler.run(segmentsOf(keys.log))
    })
    const index = await this.#directory.create('index', pages, signal)
    const rest = await encodeRest(state, scheduler)
    const checkpoint = { meta, keys, index, files, segments, rest }
    const content = block(await scheduler.run(encodeCheckpoint(checkpoint)))
    const file = await this.#directory.create('checkpoint', [FILE_HEADER, content], signal)
    this.#replaceNewest({ meta, state, index, rest }, [file, ...files])
    return Math.max(index.bytes + file.bytes, segments.length * COST_PER_SEGMENT)
  }

  /** Stores all complete segments, so that their memory can be released. */
  flush(store: Store, run: Run): Promise<void> {
    const log = store.freezeLog()
    return this.#flushing(store, () => this.#flusher.flushComplete(log, run))
  }

  /** Stores segments of another member, and releases their memory. */
  async flushReceived(segments: readonly Segment[], run: Run): Promise<void> {
    const parts = segments.map((segment) => ({ segment, count: segment.count }))
    await this.#alone(() => this.#flusher.write(parts, run))
    for (const { records } of segments) records.evict()
  }

  /** The size of the records in files that the log in use no longer refers to. */
  unusedBytes({ segments }: LogView): number {
    let bytes = this.#directory.recordBytes
    for (const { records } of segments) bytes -= records.placeOf(0)?.length ?? 0
    return Math.max(bytes, 0)
  }

  /**
   * Removes the files that neither the newest checkpoint, nor a reader, nor the log in use needs,
   * which `live` freezes. No checkpoint may be written or received meanwhile.
   */
  async removeUnused(live: () => LogView, { scheduler, signal }: Run): Promise<void> {
    const unused = await this.#alone(async () => {
      const holds = [...this.#holds, { log: live(), files: [] }]
      // A reader that begins meanwhile needs no other files than these.
      return this.#directory.keepOnly(await scheduler.run(filesOf(holds)))
    })
    // Thousands of files take seconds, in which new segments must be stored, or commands would wait.
    for (const file of unused) if (!signal.aborted) await file.remove()
  }

  /** Keeps the files of a frozen log, and these others, until the returned function is called. */
  hold(log: LogView, files: readonly StoredFile[] = []): () => void {
    const hold = { log, files }
    this.#holds.add(hold)
    return () => {
      this.#holds.delete(hold)
    }
  }

  #replaceNewest(newest: StoredCheckpoint, files: readonly StoredFile[]): void {
    this.#releaseNewest()
    this.#newest = newest
    this.#releaseNewest = this.hold(newest.state.view.log, [newest.index, ...files])
  }

  /** Runs work that stores what `store` has written until now. */
  async #flushing<Result>(store: Store, work: () => Promise<Result>): Promise<Result> {
    const { writtenBytes } = store
    const result = await this.#alone(work)
    store.flushedBytes = writtenBytes
    return result
  }

  /** Waits for the previous call, whether it has succeeded or not. */
  #alone<Result>(work: () => Promise<Result>): Promise<Result> {
    const result = this.#writing.then(work)
    this.#writing = Promise.allSettled([result])
    return result
  }
}

function* filesOf(holds: readonly Hold[]): Task<ReadonlySet<StoredFile>> {
  const used = new Set(holds.flatMap(({ files }) => files))
  for (const segments of new Set(holds.map(({ log }) => log.segments)))
    yield* forEach(segments, ({ records }) => {
      const place = records.placeOf(0)
      if (place !== null) used.add(place.file)
    })
  return used
}

const NO_KEYS = new Store({ atOnce: 0, perCommand: 1 }).freezeHistory()

async function encodeRest(state: EncodableState, scheduler: TaskScheduler): Promise<Uint8Array> {
  const view = { ...state.view, log: NO_KEYS.log, sweep: NO_KEYS.sweep }
  const writer = new Writer()
  for await (const chunk of state.encode(view, scheduler)) writer.raw(chunk)
  return writer.finish()
}

/** The segments of a log that is stored completely, and their files. */
function* segmentsOf(log: LogView): Task<{
  readonly files: readonly StoredFile[]
  readonly segments: readonly SegmentInfo[]
}> {
  const files = new Map<StoredFile, number>()
  const segments = yield* mapped(yield* partsOf(log), (part): SegmentInfo => {
    const place = placeOf(part)
    assert(place !== null, 'a checkpoint names segments that are in files')
    const file = files.get(place.file) ?? files.size
    files.set(place.file, file)
    return { file, at: place.at, count: part.count, dead: part.segment.dead }
  })
  return { files: [...files.keys()], segments }
}

async function openSegments(
  infos: readonly SegmentInfo[],
  files: readonly StoredFile[],
  run: Run,
): Promise<Segment[]> {
  const stored: StoredSegment[][] = []
  for (const file of files) {
    stored.push(await readSegments(file))
    await nextTurn(run)
  }
  const open = ({ file: fileAt, at, count, dead }: SegmentInfo): Segment => {
    const [file, segment] = [files[fileAt], stored[fileAt]?.[at]]
    if (file === undefined || segment === undefined)
      throw new CodecError('a checkpoint names a segment that does not exist')
    const columns = segment.columns(count)
    const place = { file, at, offset: segment.offset, length: columns.offset(count) }
    return Segment.stored(columns, RecordBytes.at(place), dead)
  }
  return await run.scheduler.run(mapped(infos, open))
}
