import { pause, type TaskScheduler } from '../tasks/task.ts'
import type { KvChange } from './contents.ts'
import type { HistoryView } from '../engine/mvcc/store.ts'
import { removedBy } from '../engine/mvcc/superseded.ts'

const BATCH_BYTES = 128 * 1024

/** The changes of a frozen view in order, without compacted ones. Yields between the batches. */
export async function* changesOf(
  view: HistoryView,
  scheduler: TaskScheduler,
): AsyncGenerator<readonly KvChange[], void, undefined> {
  const dead = await scheduler.run(removedBy(view.sweep, view.log))
  let changes: KvChange[] = []
  let bytes = 0
  for (const segment of view.log.segments) {
    const loaded = await segment.load()
    const end = segment.slotFrom(view.log.end)
    for (let slot = 0; slot < end; slot++) {
      if (segment.isDead(slot) || dead.has(segment, slot)) continue
      const kv = loaded.pair(slot, false)
      changes.push({ kv, sub: loaded.sub(slot), isDeletion: segment.isTombstone(slot) })
      bytes += 32 + kv.key.length + kv.value.length
      if (bytes < BATCH_BYTES) continue
      yield changes
      await scheduler.run(pause())
      changes = []
      bytes = 0
    }
  }
  if (changes.length > 0) yield changes
}
