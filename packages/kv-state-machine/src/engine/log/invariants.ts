/** Asserted before a file is written: a restart heals a wrong state in memory, but not one on disk. */
import { assert } from '@coracle/raft-core'
import { forEach, type Task } from '../../tasks/task.ts'
import type { LogView } from './change-log.ts'
import type { Columns } from './columns.ts'
import { isDeletion, isIntact, pairOfChange, view } from './record.ts'

/** The first `count` rows are in order, and their links lead to earlier changes. */
export function assertColumns(columns: Columns, count: number): void {
  let sequence = columns.first - 1
  let main = columns.firstRevision
  for (let slot = 0; slot < count; slot++) {
    assert(columns.sequence(slot) > sequence, 'sequence numbers increase within a segment')
    assert(columns.main(slot) >= main, 'revisions do not decrease within a segment')
    assert(columns.offset(slot + 1) > columns.offset(slot), 'records follow each other')
    sequence = columns.sequence(slot)
    main = columns.main(slot)
    assert(columns.previous(slot) < 2 * sequence, 'the previous version is an earlier change')
    assert(columns.jump(slot) <= columns.previous(slot), 'a jump does not lead to a later version')
  }
  assert(Number.isSafeInteger(2 * sequence + 1) && Number.isSafeInteger(main), 'numbers are exact')
}

/** The last of `count` rows, the furthest from the first, says what its record does. */
export function assertLastRecord(columns: Columns, count: number, records: Uint8Array): void {
  assert(records.length === columns.offset(count), 'the columns cover all records')
  const record = view(records, columns.offset(count - 1))
  const main = columns.main(count - 1)
  const agrees = (): boolean =>
    isDeletion(record) === columns.isTombstone(count - 1) &&
    pairOfChange(record, main).modRevision === main
  // A compacted record may be corrupted, and then says nothing.
  assert(
    record.length > MAX_COMPARED_BYTES || !isIntact(record) || agrees(),
    'the columns agree with the records',
  )
}

/** The comparison needs the checksum, which would add to the cost of every large put. */
const MAX_COMPARED_BYTES = 32 * 1024

/** The segments of a log are in order, and none is ahead of the store's revision. */
export function* assertLog({ segments, end }: LogView, revision: number): Task<void> {
  let sequence = 0
  let main = 0
  yield* forEach(segments, (segment) => {
    const count = segment.slotFrom(end)
    if (count === 0) return
    assert(segment.sequenceAt(0) > sequence, 'segments do not overlap')
    assert(segment.main(0) >= main, 'segments are in the order of revisions')
    sequence = segment.sequenceAt(count - 1)
    main = segment.main(count - 1)
  })
  assert(main <= revision, 'no change is ahead of the revision')
}
