import type { LogIndex, Term } from '@coracle/raft-core'
import type { DiskView, Property } from '../observers/observer.ts'

/**
 * Every healthy node eventually applies every acknowledged write. After recovery from quorum loss,
 * writes that the surviving node did not have are exempt. Overwritten entries are detected
 * separately, by `stateMachineSafety`. If no node is healthy, a disk must have the last write.
 */
export const noLostWrite: Property = {
  name: 'no acknowledged write is lost',
  watch(violated, world) {
    let acknowledged: LogIndex = 0
    /** The term of that write, or null if it may have been lost in a recovery. */
    let term: Term | null = null
    const reached = new Map<string, LogIndex>()
    return {
      started({ id }) {
        reached.set(id, 0)
      },
      reached({ id }, index) {
        reached.set(id, index)
      },
      restored({ id }, index) {
        reached.set(id, index)
      },
      answered({ kind }, ending) {
        if (kind !== 'propose' || ending.type !== 'done' || ending.index < acknowledged) return
        acknowledged = ending.index
        term = ending.term
      },
      recovered({ kept }) {
        acknowledged = Math.min(acknowledged, kept)
        term = null
      },
      ended(core) {
        const hasWrite = (disk: DiskView): boolean =>
          acknowledged <= disk.snapshotIndex || disk.termAt(acknowledged) === term
        if (
          core.length === 0 &&
          term !== null &&
          !world.nodes.some((id) => hasWrite(world.diskOf(id)))
        )
          violated(`no disk has the acknowledged entry ${term}/${acknowledged}`)
        for (const id of core)
          if ((reached.get(id) ?? 0) < acknowledged)
            violated(`${id} applied up to ${reached.get(id)}, but ${acknowledged} was acknowledged`)
      },
    }
  },
}
