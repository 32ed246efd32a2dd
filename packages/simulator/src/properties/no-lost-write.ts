import type { LogIndex } from '@coracle/raft-core'
import type { Property } from '../observers/observer.ts'

/**
 * Every healthy node eventually applies every acknowledged write. After recovery from quorum loss,
 * writes that the surviving node did not have are exempt. Overwritten entries are detected
 * separately, by `stateMachineSafety`.
 */
export const noLostWrite: Property = {
  name: 'no acknowledged write is lost',
  watch(violated) {
    let acknowledged: LogIndex = 0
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
        if (kind === 'propose' && ending.type === 'done')
          acknowledged = Math.max(acknowledged, ending.index)
      },
      recovered({ kept }) {
        acknowledged = Math.min(acknowledged, kept)
      },
      ended(core) {
        for (const id of core)
          if ((reached.get(id) ?? 0) < acknowledged)
            violated(`${id} applied up to ${reached.get(id)}, but ${acknowledged} was acknowledged`)
      },
    }
  },
}
