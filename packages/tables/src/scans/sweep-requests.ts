/**
 * Builds the requests that delete expired rows.
 *
 * Each row is deleted by a separate nested `txn`, on condition that the row is unchanged. A
 * concurrent update to one row therefore does not prevent the other deletes. The requests are
 * idempotent and can run in parallel.
 *
 * The server applies `maxTxnOps` to each nested branch separately, so nesting also lets one request
 * delete a row with many index entries.
 */
import type { Condition, Operation, Txn } from '@coracle/etcd-client'
import type { Attempt, Found } from '../commit/attempt.ts'
import { measureDeletion } from '../commit/batch.ts'
import { WriteBuffer } from '../commit/write-buffer.ts'
import type { Store } from '../commit/store.ts'
import { type Catalog, findIndexesOf, type StoredIndex } from '../format/catalog.ts'
import { findOldEntries, parseRowKey } from '../tables/entries.ts'
import { findOwners } from './owners.ts'

/**
 * Maximum number of keys to delete per request, so that an embedded member does not block the event
 * loop. The limit does not apply to a request that deletes a single row.
 */
const MAX_KEYS_PER_REQUEST = 500
const MAX_FLAT_OPERATIONS = 4

/**
 * A `txn` that deletes an expired row and its index entries. If the expiry index entry is stale,
 * only that entry is deleted.
 */
export interface Deletion {
  /** The keys to delete, starting with the row key. */
  readonly keys: readonly string[]
  readonly txn: Txn
  /** Number of operations counted towards `maxTxnOps`. */
  readonly operations: number
  readonly bytes: number
}

/**
 * Builds a delete operation for each expired row. `due` contains the rows' entries in the expiry
 * index.
 */
export async function planDeletions(
  attempt: Attempt,
  catalog: Catalog,
  expiry: StoredIndex,
  due: readonly Found[],
): Promise<Deletion[]> {
  const { store } = attempt
  const indexes = findIndexesOf(catalog, expiry.table)
  const owners = await findOwners(new WriteBuffer(attempt), expiry, due)
  return await store.pacer.map(due, ([entry, owner], at) => {
    const row = owners[at]
    const compare = [entry, row ?? entry].map((key) => toUnchanged(attempt, key))
    if (row === undefined) return toDeletion(store, compare, new Map([[entry, null]]))
    const key = parseRowKey(store.layout.space(expiry.table), row)
    const keys = new Map<string, string | null>([[row, null]])
    for (const index of indexes)
      for (const each of findOldEntries(store.layout, index, key, attempt.peek(row)))
        // While a unique index is being built, two rows can still have the same value. Delete the
        // index entry only if it refers to this row.
        keys.set(each, index.unique && !index.ready ? owner : null)
    return toDeletion(store, compare, keys)
  })
}

export class SweepRequest {
  readonly deletions: Deletion[] = []
  readonly #attempt: Attempt
  #markers = new Set<string>()
  #size = { keys: 0, operations: 0, bytes: 0 }

  constructor(attempt: Attempt) {
    this.#attempt = attempt
  }

  /** Adds a deletion to the request. Returns false if the request would become too large. */
  add(deletion: Deletion): boolean {
    const { layout, maxTxnOps, maxRequestBytes } = this.#attempt.store
    const markers = new Set(this.#markers)
    for (const key of deletion.keys) markers.add(layout.deletionMarker(key))
    const rows = this.deletions.length + 1
    const keys = this.#size.keys + deletion.keys.length
    const operations = Math.max(this.#size.operations, deletion.operations)
    const bytes = this.#size.bytes + deletion.bytes
    if (markers.size + rows + operations > maxTxnOps || bytes > maxRequestBytes) return false
    if (rows > 1 && keys > MAX_KEYS_PER_REQUEST) return false
    this.deletions.push(deletion)
    this.#markers = markers
    this.#size = { keys, operations, bytes }
    return true
  }

  /**
   * Builds the `txn`. Pass `mayPut: false` to use only deletes, because a full database rejects
   * puts.
   */
  toTxn({ mayPut }: { readonly mayPut: boolean }): Txn {
    const markers = Array.from(this.#markers, (key) =>
      mayPut ? { put: key, value: '' } : { delete: key },
    )
    const compare = [toUnchanged(this.#attempt, this.#attempt.store.layout.catalog)]
    return { compare, success: [...markers, ...this.deletions.map(({ txn }) => ({ txn }))] }
  }
}

/**
 * Builds a `txn` that deletes the keys in `values`. The map gives each key's expected value, or
 * null for an unconditional delete.
 */
function toDeletion(
  store: Store,
  compare: readonly Condition[],
  values: ReadonlyMap<string, string | null>,
): Deletion {
  const keys = [...values.keys()]
  const compared = compare.map(({ key }) => key as string)
  const deletes = Array.from(values, ([key, value]): Operation => {
    if (value === null) return { delete: key }
    compared.push(key + value)
    return { txn: { compare: [{ key, value }], success: [{ delete: key }] } }
  })
  const width = deletes.length > MAX_FLAT_OPERATIONS ? Math.ceil(Math.sqrt(deletes.length)) : 0
  const success = width === 0 ? deletes : toGroups(deletes, width)
  // Count operations towards `maxTxnOps` as the server does, by summing the operations at each
  // nesting level. Add 1 for a conditional delete at the deepest level.
  const operations = Math.max(compare.length, success.length) + width + 1
  const size = measureDeletion(store, keys[0] as string, [...keys.slice(1), ...compared])
  return { keys, txn: { compare, success }, operations, bytes: size.maxRequestBytes }
}

function toGroups(operations: readonly Operation[], width: number): Operation[] {
  return Array.from({ length: Math.ceil(operations.length / width) }, (_, at) => ({
    txn: { success: operations.slice(at * width, (at + 1) * width) },
  }))
}

function toUnchanged({ snapshot }: Attempt, key: string): Condition {
  return { key, modRevision: snapshot.peek(key)?.modRevision ?? 0 }
}
