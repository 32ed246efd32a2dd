/** A lock that any caller takes away from its holder, and the check that no transaction commits without it. */
import type { EtcdClient } from '@coracle/etcd-client'
import type { Revision } from '@coracle/test-fixtures/tables'

const KEY = 'lock'

export interface Held {
  readonly key: string
  readonly createRevision: number
}

/** Undefined after a failure. */
export async function stealLock(etcd: EtcdClient): Promise<Held | undefined> {
  const once = { retry: false, waitForReady: false }
  try {
    await etcd.delete(KEY, once)
    return { key: KEY, createRevision: (await etcd.put(KEY, '', once)).revision }
  } catch {
    return undefined
  }
}

/** The first revision in which `listHeld` finds a grant that had ended; undefined if there is none. */
export function findUnheld(
  history: readonly Revision[],
  listHeld: (revision: Revision) => readonly number[],
): Revision | undefined {
  let current: number | undefined
  return history.find((revision) => {
    for (const { type, pair } of revision)
      if (pair.keyText === KEY) current = type === 'put' ? pair.createRevision : 0
    return current !== undefined && listHeld(revision).some((held) => held !== current)
  })
}
