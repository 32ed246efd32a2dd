/** Opens the segments of a checkpoint: their columns are loaded, their records stay in the files. */
import { CodecError } from '@coracle/raft-core/codec'
import { nextTurn, type Run } from '../../tasks/run.ts'
import type { StoredFile } from '../files/stored-file.ts'
import { MAX_DISTANCE } from '../log/columns.ts'
import { RecordBytes } from '../log/record-bytes.ts'
import { readSegments, type StoredSegment } from '../log/segment-file.ts'
import { Segment } from '../log/segment.ts'
import type { Checkpoint } from './checkpoint-file.ts'
import { revisionBefore, unwrappedColumns } from './wrapped-revisions.ts'

/** Decoding the columns of this many takes a few milliseconds at most. */
const SEGMENTS_PER_TURN = 64

export async function openSegments(
  { segments: infos, keys: { sweep } }: Pick<Checkpoint, 'segments' | 'keys'>,
  { files, revision }: { readonly files: readonly StoredFile[]; readonly revision: number },
  run: Run,
): Promise<Segment[]> {
  const inFiles: StoredSegment[][] = []
  for (const file of files) {
    inFiles.push(await readSegments(file))
    await nextTurn(run)
  }
  const segments: Segment[] = []
  // From the last to the first, because each segment bounds the revisions of the one before it.
  for (const { file: fileAt, at, count, dead } of infos.toReversed()) {
    const [file, stored] = [files[fileAt], inFiles[fileAt]?.[at]]
    if (file === undefined || stored === undefined)
      throw new CodecError('a checkpoint names a segment that does not exist')
    const { offset } = stored
    const next = segments.at(-1)
    // The file may have more records than the checkpoint counts. They are ignored, because the Raft
    // log makes them again.
    let columns = stored.columns(count)
    // Only a segment that spans so many revisions can have overflowed (see wrapped-revisions.ts),
    // so a start normally reads no record.
    if ((next?.main(0) ?? revision) - columns.firstRevision >= MAX_DISTANCE) {
      const records = await file.read(offset, stored.end - offset)
      const lastRevision = next === undefined ? revision : await revisionBeforeSegment(next)
      columns = unwrappedColumns({ stored, count, records, lastRevision, sweep })
    }
    const records = RecordBytes.at({ file, at, offset, length: columns.offset(count) })
    if (segments.push(Segment.stored(columns, records, dead)) % SEGMENTS_PER_TURN === 0)
      await nextTurn(run)
  }
  return segments.reverse()
}

async function revisionBeforeSegment(segment: Segment): Promise<number> {
  const { file, offset } = segment.records.extent
  return revisionBefore(await file.read(offset, segment.recordBytes(0)), segment.main(0))
}
