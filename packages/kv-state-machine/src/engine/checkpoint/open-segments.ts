/** Opens a checkpoint's segments. Only metadata columns are loaded; records stay on disk. */
import { CodecError } from '@coracle/raft-core/codec'
import { yieldToEventLoop, type Run } from '../../tasks/run.ts'
import type { StoredFile } from '../files/stored-file.ts'
import { MAX_DISTANCE } from '../log/columns.ts'
import { RecordBytes } from '../log/record-bytes.ts'
import { readSegments, type StoredSegment } from '../log/segment-file.ts'
import { Segment } from '../log/segment.ts'
import type { Checkpoint } from './checkpoint-file.ts'
import { revisionBefore, unwrappedColumns } from './wrapped-revisions.ts'

/**
 * Number of segments to decode before yielding to the event loop. A batch takes at most a few
 * milliseconds.
 */
const SEGMENTS_PER_YIELD = 64

export async function openSegments(
  { segments: infos, keys: { sweep } }: Pick<Checkpoint, 'segments' | 'keys'>,
  { files, revision }: { readonly files: readonly StoredFile[]; readonly revision: number },
  run: Run,
): Promise<Segment[]> {
  const inFiles: StoredSegment[][] = []
  for (const file of files) {
    inFiles.push(await readSegments(file))
    await yieldToEventLoop(run)
  }
  const segments: Segment[] = []
  // Iterate in reverse order. A segment's first revision is needed as an upper bound for the
  // revisions in the previous segment.
  for (const { file: fileAt, at, count, dead } of infos.toReversed()) {
    const [file, stored] = [files[fileAt], inFiles[fileAt]?.[at]]
    if (file === undefined || stored === undefined)
      throw new CodecError('the checkpoint references a missing segment')
    const { offset } = stored
    const next = segments.at(-1)
    // Ignore records written after the checkpoint. They are replayed from the Raft log.
    let columns = stored.columns(count)
    // Version 0.1 stored wrong revisions for segments that span 2^31 or more revisions. If this
    // segment could be affected, recover the revisions from its records (see wrapped-revisions.ts).
    if ((next?.main(0) ?? revision) - columns.firstRevision >= MAX_DISTANCE) {
      const records = await file.read(offset, stored.end - offset)
      const lastRevision = next === undefined ? revision : await revisionBeforeSegment(next)
      columns = unwrappedColumns({ stored, count, records, lastRevision, sweep })
    }
    const records = RecordBytes.at({ file, at, offset, length: columns.offset(count) })
    if (segments.push(Segment.stored(columns, records, dead)) % SEGMENTS_PER_YIELD === 0)
      await yieldToEventLoop(run)
  }
  return segments.reverse()
}

async function revisionBeforeSegment(segment: Segment): Promise<number> {
  const { file, offset } = segment.records.extent
  return revisionBefore(await file.read(offset, segment.recordBytes(0)), segment.main(0))
}
