import { fetchRecords } from '../engine/log/fetch.ts'
import { RecordList } from '../engine/log/record-list.ts'
import { pairOfChange, readSub } from '../engine/log/record.ts'
import type { HistoryView } from '../engine/mvcc/mvcc-store.ts'
import { removedBy } from '../engine/mvcc/superseded.ts'
import { isLive } from '../engine/ref.ts'
import type { IoScheduler } from '../tasks/scheduler.ts'
import { pause } from '../tasks/task.ts'
import type { KvChange } from './contents.ts'

/** Large enough that a snapshot keeps up with a stream of large values. */
const BATCH_BYTES = 1 << 20
/** Encoding a change takes about as long as copying this many bytes. */
const CHANGE_COST_BYTES = 512

/**
 * Streams all changes that have not been compacted, in order. Yields to the event loop between
 * batches.
 */
export async function* streamChanges(
  view: HistoryView,
  scheduler: IoScheduler,
): AsyncGenerator<readonly KvChange[], void, undefined> {
  const dead = await scheduler.run(removedBy(view.sweep, view.log))
  let changes: KvChange[] = []
  let bytes = 0
  for (const segment of view.log.segments) {
    const list = new RecordList()
    const end = segment.slotFrom(view.log.end)
    for (let slot = 0; slot < end; slot++)
      if (!segment.isDead(slot) && !dead.has(segment, slot)) list.add(segment, slot)
    for (const [at, record] of (await scheduler.run(fetchRecords(list))).entries()) {
      const kv = pairOfChange(record, list.main(at))
      changes.push({ kv, sub: readSub(record), isDeletion: !isLive(list.ref(at)) })
      bytes += CHANGE_COST_BYTES + kv.key.length + kv.value.length
      if (bytes < BATCH_BYTES) continue
      yield changes
      await scheduler.run(pause())
      changes = []
      bytes = 0
    }
  }
  if (changes.length > 0) yield changes
}
