/** Streams a checkpoint in its on-disk format, skipping records that the receiver already has. */
import type { StoredSnapshot } from '@coracle/raft-core'
import { writeVarint } from '../../bytes/varint.ts'
import type { IoScheduler } from '../../tasks/scheduler.ts'
import { finish, pause, type Task } from '../../tasks/task.ts'
import { writeDead, writeKeysInfo } from '../checkpoint/checkpoint-file.ts'
import type { StoredCheckpoint } from '../checkpoint/checkpoints.ts'
import { countBytes, listSlices } from '../checkpoint/flusher.ts'
import { indexBlocks } from '../index/index-file.ts'
import { encodeColumns } from '../log/columns-codec.ts'
import type { SegmentSlice } from '../log/segment-file.ts'
import { type RecordSet, removedBy } from '../mvcc/superseded.ts'
import { type Base, sharedEnd } from './base.ts'
import { FRAME, frame, TRANSFER_HEADER } from './frames.ts'

/**
 * Encodes a checkpoint for transfer to another member. The same arguments always produce the same
 * bytes, so an interrupted transfer can be resumed.
 */
export async function sendCheckpoint(
  { meta, state: { view }, index, rest }: StoredCheckpoint,
  base: Base,
  scheduler: IoScheduler,
): Promise<StoredSnapshot> {
  const shared = sharedEnd(view, base)
  const isShared = ({ segment }: SegmentSlice): boolean => segment.first < shared
  const parts = await scheduler.run(listSlices(view.log))
  const state = frame(FRAME.state, (writer) => {
    writeKeysInfo(writer, view)
    writer.u64(shared)
    writer.bytes(rest)
  })
  const end = frame(FRAME.end, () => {})

  let unswept: RecordSet | undefined
  // The receiver starts from the checkpoint, so it may read records that this member has compacted since.
  const readRecords = ({ segment, count }: SegmentSlice): Promise<Uint8Array> =>
    segment.sealed(count, (slot, error) => {
      unswept ??= finish(removedBy(view.sweep, view.log))
      if (!unswept.has(segment, slot)) throw error
    })

  function* size(): Task<number> {
    let bytes = TRANSFER_HEADER.length + state.length + index.bytes - index.blocksAt + end.length
    for (const part of parts) {
      bytes += isShared(part)
        ? survivorsFrame(part).length
        : segmentFrame(part).length + countBytes(part)
      yield
    }
    return bytes
  }

  async function* chunks(): AsyncGenerator<Uint8Array, void, undefined> {
    yield* [TRANSFER_HEADER.slice(), state]
    for (const [at, part] of parts.filter(isShared).entries()) {
      yield survivorsFrame(part)
      if (at % SURVIVOR_FRAMES_PER_YIELD === 0) await scheduler.run(pause())
    }
    yield* segmentChunks(
      parts.filter((part) => !isShared(part)),
      readRecords,
      scheduler,
    )
    for await (const pages of indexBlocks(index)) {
      yield* [frame(FRAME.pages, () => {}, pages.remaining), pages.raw(pages.remaining)]
      await scheduler.run(pause())
    }
    yield end
  }

  return { meta, bytes: await scheduler.run(size()), chunks: chunks() }
}

/** Streams segments, reading the next segment while the current segment is being sent. */
async function* segmentChunks(
  parts: readonly SegmentSlice[],
  readRecords: (part: SegmentSlice) => Promise<Uint8Array>,
  scheduler: IoScheduler,
): AsyncGenerator<Uint8Array, void, undefined> {
  let ahead: Promise<Uint8Array> | undefined
  try {
    for (const [at, part] of parts.entries()) {
      const records = await (ahead ?? readRecords(part))
      const next = parts[at + 1]
      ahead = next && readRecords(next)
      // Avoid an unhandled rejection if the transfer stops before this promise is awaited.
      ahead?.catch(() => {})
      yield* [segmentFrame(part), records]
      await scheduler.run(pause())
    }
  } finally {
    // Wait for any pending read to finish, because its file may be deleted as soon as this
    // generator returns.
    await Promise.allSettled([ahead])
  }
}

/**
 * The number of `survivors` frames to send before yielding to the event loop. These frames contain
 * only sequence numbers, so they are cheap to build.
 */
const SURVIVOR_FRAMES_PER_YIELD = 16

/**
 * Builds a frame for a segment that the receiver already has. The frame lists the sequence numbers
 * of the records to keep, delta-encoded.
 */
function survivorsFrame({ segment, count }: SegmentSlice): Uint8Array {
  const distances = new Uint8Array(8 * count)
  let length = 0
  for (let slot = 0, last = 0; slot < count; slot++) {
    if (segment.isDead(slot)) continue
    length = writeVarint(distances, length, segment.sequenceAt(slot) - last)
    last = segment.sequenceAt(slot)
  }
  return frame(FRAME.survivors, (writer) => writer.raw(distances.subarray(0, length)))
}

/** Encodes a segment frame except for its records, which are sent separately. */
function segmentFrame(part: SegmentSlice): Uint8Array {
  const { columns, dead } = part.segment
  return frame(
    FRAME.segment,
    (writer) => {
      writer.u64(columns.first)
      writer.u64(columns.firstRevision)
      writer.u32(part.count)
      writer.bytes(encodeColumns(columns, part.count))
      writeDead(writer, dead)
    },
    countBytes(part),
  )
}
