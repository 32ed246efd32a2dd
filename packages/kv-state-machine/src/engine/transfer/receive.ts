/** Loads a snapshot from another member into an empty store, flushing segments as they arrive. */
import { CodecError } from '@coracle/raft-core/codec'
import type { Reader } from '@coracle/raft-core/internal'
import { yieldToEventLoop, type Run } from '../../tasks/run.ts'
import { readDead, readKeysInfo } from '../checkpoint/checkpoint-file.ts'
import type { Checkpoints } from '../checkpoint/checkpoints.ts'
import type { HasMvcc } from '../checkpoint/state-codec.ts'
import { readIndex } from '../index/index-file.ts'
import { decodeColumns } from '../log/columns-codec.ts'
import { RecordBytes } from '../log/record-bytes.ts'
import { Segment } from '../log/segment.ts'
import type { MvccStore } from '../mvcc/mvcc-store.ts'
import { FRAME, FrameReader } from './frames.ts'
import { SharedHistory } from './shared-history.ts'

interface Receiver<State extends HasMvcc = HasMvcc> {
  readonly mvcc: MvccStore
  readonly checkpoints: Checkpoints<State>
  readonly run: Run
}

/**
 * Loads a snapshot sent by another member. Supports both the checkpoint transfer format and the
 * in-memory store's snapshot format.
 */
export async function receiveSnapshot<State extends HasMvcc>(
  chunks: AsyncIterable<Uint8Array>,
  to: Receiver<State>,
): Promise<State> {
  const frames = new FrameReader(chunks)
  try {
    const other = await frames.open()
    if (other === null) return await receiveCheckpoint(frames, to)
    return await to.checkpoints.codec.decode(flushingBetween(other, to), to.mvcc, to.run.scheduler)
  } finally {
    await frames.close()
  }
}

/**
 * Passes snapshot chunks through, and periodically flushes the loaded data to disk to limit memory
 * usage.
 */
async function* flushingBetween(
  chunks: AsyncIterable<Uint8Array>,
  { mvcc, checkpoints, run }: Receiver,
): AsyncGenerator<Uint8Array, void, undefined> {
  for await (const chunk of chunks) {
    yield chunk
    if (mvcc.writtenBytes - mvcc.flushedBytes >= checkpoints.sizes.fileBytes)
      await checkpoints.flush(mvcc, run)
  }
}

async function receiveCheckpoint<State extends HasMvcc>(
  frames: FrameReader,
  { mvcc, checkpoints, run }: Receiver<State>,
): Promise<State> {
  let next = await frames.next()
  /** Yields the payloads of consecutive frames of the given kind. */
  async function* all(kind: number): AsyncGenerator<Reader, void, undefined> {
    for (; next.kind === kind; next = await frames.next()) {
      yield next.content
      await yieldToEventLoop(run)
    }
  }

  expectKind(next, FRAME.state)
  const keys = readKeysInfo(next.content)
  const own = checkpoints.newest?.state.view.log ?? mvcc.freezeLog()
  const shared = new SharedHistory({ ...own, end: next.content.u64() })
  const state = await checkpoints.codec.decode([next.content.bytes()], mvcc, run.scheduler)
  next = await frames.next()

  for await (const content of all(FRAME.survivors)) shared.keep(content.raw(content.remaining))
  // Fail if the incremental snapshot depends on records that this member does not have. Missing
  // records are allowed if the sender has a compaction in progress, because this member may already
  // have compacted them.
  if (!shared.isComplete && keys.sweep.next >= keys.sweep.end)
    throw new CodecError('the snapshot refers to changes that this member does not have')
  const kept = await run.scheduler.run(shared.segments())
  const received = await receiveSegments(all(FRAME.segment), checkpoints, run)
  const tree = await readIndex(all(FRAME.pages), mvcc.leases, run)
  expectKind(next, FRAME.end)
  await frames.end()

  mvcc.loadKeys(keys, tree, [...kept, ...received])
  return state
}

/**
 * Receives segments and writes them to files. The next segments are received while the previous
 * file is being written.
 */
async function receiveSegments(
  frames: AsyncIterable<Reader>,
  checkpoints: Checkpoints,
  run: Run,
): Promise<Segment[]> {
  const segments: Segment[] = []
  let flushing = Promise.resolve()
  let stored = 0
  let bytes = 0
  for await (const content of frames) {
    bytes += content.remaining
    segments.push(readSegment(content))
    if (bytes < checkpoints.sizes.fileBytes) continue
    await flushing
    flushing = checkpoints.flushReceived(segments.slice(stored), run)
    // Avoid an unhandled rejection if the stream fails before this promise is awaited.
    flushing.catch(() => {})
    stored = segments.length
    bytes = 0
  }
  await flushing
  await checkpoints.flushReceived(segments.slice(stored), run)
  return segments
}

function readSegment(content: Reader): Segment {
  const rows = { first: content.u64(), firstRevision: content.u64(), count: content.count(1) }
  const columns = decodeColumns(content.bytes(), rows)
  const dead = readDead(content)
  const records = RecordBytes.of(content.raw(columns.offset(rows.count)))
  content.end()
  return Segment.stored(columns, records, dead)
}

function expectKind({ kind }: { readonly kind: number }, expected: number): void {
  if (kind !== expected) throw new CodecError(`unexpected frame of type ${kind}`)
}
