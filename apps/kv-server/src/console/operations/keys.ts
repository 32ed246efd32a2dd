/**
 * Console operations on keys. By default, reads need no quorum. Writes use compare-and-swap, so they fail if
 * the key changed after it was read.
 */
import type { Condition, Operation } from '@coracle/etcd-client'
import { children } from './children.ts'
import { ConsoleError } from './failure.ts'
import { parseKey, formatKey } from './key-text.ts'
import { formatLeaseId } from './leases.ts'
import { type Caller, type Handlers, PREVIEW_KEYS } from './operation.ts'

const CHANGED = 'The key has changed since you read it.'

export const KEY_OPERATIONS: Handlers<
  'children' | 'get' | 'put' | 'delete' | 'previewDelete' | 'deletePrefix'
> = {
  children,
  async get({ key, revision, isLinearizable }, { etcd, options }) {
    const serializable = !isLinearizable
    const pair = await etcd.get(parseKey(key), { ...options, revision, serializable })
    if (pair === null) return null
    const { value, createRevision, modRevision, version, lease } = pair
    return {
      value: Buffer.from(value).toString('base64'),
      createRevision,
      modRevision,
      version,
      lease: lease === 0n ? null : formatLeaseId(lease),
    }
  },
  put({ key: text, value, modRevision }, caller) {
    const key = parseKey(text)
    const exists = modRevision > 0
    return guarded(caller, {
      guard: { key, modRevision },
      write: { put: key, value: Buffer.from(value, 'base64'), keepLease: exists },
      conflict: exists ? CHANGED : 'The key already exists.',
    })
  },
  delete({ key: text, modRevision }, caller) {
    const key = parseKey(text)
    return guarded(caller, {
      guard: { key, modRevision },
      write: { delete: key },
      conflict: CHANGED,
    })
  },
  async previewDelete({ prefix }, { etcd, options }) {
    const { pairs, count, revision } = await etcd.range(
      { prefix: parseKey(prefix) },
      { ...options, keysOnly: true, limit: PREVIEW_KEYS },
    )
    return { keys: pairs.map(({ key }) => formatKey(key)), count, revision }
  },
  deletePrefix({ prefix, revision }, caller) {
    const keys = { prefix: parseKey(prefix) }
    return guarded(caller, {
      guard: { key: keys, is: '<', modRevision: revision + 1 },
      write: { delete: keys },
      conflict: 'A key with this prefix was written after the preview. Cancel and try again.',
    })
  },
}

async function guarded(
  { etcd, options }: Caller,
  { guard, write, conflict }: { guard: Condition; write: Operation; conflict: string },
): Promise<null> {
  const { succeeded } = await etcd.txn({ compare: [guard], success: [write] }, options)
  if (!succeeded) throw new ConsoleError('conflict', conflict)
  return null
}
