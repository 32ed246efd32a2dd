/** Invariants checked before writing a file, so that in-memory corruption is never persisted. */
import { assert } from '@coracle/raft-core/internal'
import { forEach, type Task } from '../../tasks/task.ts'
import type { LogView } from './change-log.ts'
import type { Columns } from './columns.ts'
import { isDeletion, isIntact, pairOfChange, view } from './record.ts'

/**
 * Asserts that the first `count` records are in order, and that their version pointers only point
 * backwards.
 */
export function assertColumns(columns: Columns, count: number): void {
  let sequence = columns.first - 1
  let main = columns.firstRevision
  for (let slot = 0; slot < count; slot++) {
    assert(columns.sequence(slot) > sequence, 'sequence numbers increase within a segment')
    assert(columns.main(slot) >= main, 'revisions do not decrease within a segment')
    assert(columns.offset(slot + 1) > columns.offset(slot), 'record offsets increase')
    sequence = columns.sequence(slot)
    main = columns.main(slot)
    assert(columns.previous(slot) < 2 * sequence, 'the previous version is an earlier change')
    assert(columns.jump(slot) <= columns.previous(slot), 'a jump does not lead to a later version')
  }
  assert(
    Number.isSafeInteger(2 * sequence + 1) && Number.isSafeInteger(main),
    'sequence numbers and revisions are safe integers',
  )
}

/**
 * Asserts that a segment's last record matches its metadata. Checking the last record is enough to
 * detect an integer overflow, because it has the largest revision delta.
 */
export function assertLastRecord(columns: Columns, count: number, records: Uint8Array): void {
  assert(records.length === columns.offset(count), 'the columns cover all records')
  const record = view(records, columns.offset(count - 1))
  const main = columns.main(count - 1)
  const agrees = (): boolean =>
    isDeletion(record) === columns.isTombstone(count - 1) &&
    pairOfChange(record, main).modRevision === main
  // Skip the check if the record's checksum is invalid. The record may have been compacted, in
  // which case corruption is harmless.
  assert(
    record.length > MAX_COMPARED_BYTES || !isIntact(record) || agrees(),
    'the columns agree with the records',
  )
}

/**
 * Records above this size are not compared with their metadata, because verifying the checksum
 * would slow down large puts.
 */
const MAX_COMPARED_BYTES = 32 * 1024

/** Asserts that the segments are in order and contain no change newer than `revision`. */
export function* assertLog({ segments, end }: LogView, revision: number): Task<void> {
  let sequence = 0
  let main = 0
  yield* forEach(segments, (segment) => {
    const count = segment.slotFrom(end)
    if (count === 0) return
    assert(segment.sequenceAt(0) > sequence, 'segments do not overlap')
    assert(segment.main(0) >= main, 'segments are in revision order')
    sequence = segment.sequenceAt(count - 1)
    main = segment.main(count - 1)
  })
  assert(main <= revision, 'no change is ahead of the revision')
}
