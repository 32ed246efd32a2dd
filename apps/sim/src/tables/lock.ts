/**
 * Helpers for testing fencing tokens. Clients steal a lock from each other, and a transaction must
 * not commit after its client has lost the lock.
 */
import type { EtcdClient } from '@coracle/etcd-client'
import type { Revision } from '@coracle/test-fixtures/tables'

const KEY = 'lock'

export interface HeldLock {
  readonly key: string
  readonly createRevision: number
}

/** Acquires the lock by force. Returns undefined on failure. */
export async function stealLock(etcd: EtcdClient): Promise<HeldLock | undefined> {
  const once = { retry: false, waitForReady: false }
  try {
    await etcd.delete(KEY, once)
    return { key: KEY, createRevision: (await etcd.put(KEY, '', once)).revision }
  } catch {
    return undefined
  }
}

/** Returns the first revision committed with a stale fencing token, if any. */
export function findFencingViolation(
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
