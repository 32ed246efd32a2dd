/**
 * Group commit. Combines several transactions into one etcd `txn` request, which succeeds only if
 * the data they read is unchanged.
 */
import type { Condition } from '@coracle/etcd-client'
import { assert } from '../base/assert.ts'
import type { Attempt } from './attempt.ts'
import type { Sizes } from './limits.ts'
import type { Snapshot } from './snapshot.ts'
import type { Store } from './store.ts'

/**
 * The maximum number of keys in a range read that are checked for conflicts individually. A larger
 * range read conflicts with any delete in the same table or index.
 */
const MAX_COMPARED_KEYS = 16
/** Every commit needs one extra comparison and one extra put to record its sequence number. */
const SESSION_OPS = 1
/** Upper bounds on encoding overhead, per operation and per request. */
const OPERATION_BYTES = 32
const RESERVED_BYTES = 1_024
/** Size limits for group commit. Larger batches add latency without improving throughput. */
const SHARED: Sizes = { maxTxnOps: 2_000, maxRequestBytes: 2 << 20 }

export class Batch {
  readonly writes: Map<string, string | undefined> = new Map()
  /** The conditions (etcd compares) that must hold for the batch to commit, by key or key range. */
  readonly conditions: Map<string, Condition> = new Map()
  /**
   * The deletion markers that this batch checks. A deletion marker is a key that is updated on
   * every delete from a table or index.
   */
  readonly markers: Set<string> = new Set()
  /** The highest `modRevision` of any row that the batch read. */
  latestRead = 0
  readonly #store: Store
  readonly #snapshot: Snapshot
  readonly #mayPut: boolean
  #bytes: number

  /**
   * Pass `mayPut: false` to build a batch that contains only deletes, with no metadata updates. The
   * server rejects all puts while its storage quota is exceeded.
   */
  constructor(
    store: Store,
    snapshot: Snapshot,
    { mayPut = true }: { readonly mayPut?: boolean } = {},
  ) {
    this.#mayPut = mayPut
    this.#store = store
    this.#snapshot = snapshot
    this.#bytes = measureOverhead(store)
  }

  /**
   * Returns false if the batch already contains a write that conflicts with the attempt's reads.
   */
  isCompatibleWith(attempt: Attempt): boolean {
    for (const [key, value] of attempt.reads)
      if (this.writes.has(key) && this.writes.get(key) !== value) return false
    return (
      attempt.scans.length === 0 || ![...this.writes.keys()].some((key) => attempt.hasScanned(key))
    )
  }

  /**
   * Tries to add a transaction attempt to the batch. Returns null on success, or a message that
   * says which size limit would be exceeded.
   */
  async add(attempt: Attempt): Promise<string | null> {
    assert(attempt.snapshot === this.#snapshot, 'all attempts in a batch must share a snapshot')
    const { layout, pacer } = this.#store
    const { maxTxnOps, maxRequestBytes } = this.#findCapacity()
    const isLarge = attempt.writes.size + attempt.reads.size > SHARED.maxTxnOps
    const writes = new Map(attempt.writes)
    for (const [key, value] of attempt.writes)
      if (value === undefined) writes.set(layout.deletionMarker(key), this.#mayPut ? '' : undefined)
    if (isLarge) await pacer.yield()
    let conditions = this.#listConditions(attempt, this.#mayPut ? MAX_COMPARED_KEYS : Infinity)
    if (this.#mayPut && this.writes.size === 0 && conditions.size + SESSION_OPS > maxTxnOps)
      conditions = this.#listConditions(attempt, 0)

    if (isLarge) await pacer.yield()
    let bytes = this.#bytes
    let operations = this.writes.size + SESSION_OPS
    for (const id of conditions.keys()) bytes += measure(id)
    for (const [key, value] of writes) {
      bytes += measure(key, value)
      if (this.writes.has(key)) bytes -= measure(key, this.writes.get(key))
      else operations++
    }
    const comparisons = this.conditions.size + conditions.size + SESSION_OPS
    if (operations > maxTxnOps) return `${operations} writes, and maxTxnOps is ${maxTxnOps}`
    if (comparisons > maxTxnOps) return `${comparisons} comparisons, and maxTxnOps is ${maxTxnOps}`
    if (bytes > maxRequestBytes) return `${bytes} bytes, and maxRequestBytes is ${maxRequestBytes}`

    if (isLarge) await pacer.yield()
    this.#bytes = bytes
    for (const [key, value] of writes) this.writes.set(key, value)
    for (const [id, condition] of conditions) {
      this.conditions.set(id, condition)
      if ('version' in condition) this.markers.add(condition.key as string)
      else if ('modRevision' in condition && condition.is === undefined)
        this.latestRead = Math.max(this.latestRead, condition.modRevision)
    }
    return null
  }

  #findCapacity(): Sizes {
    const store = this.#store
    if (this.writes.size + this.conditions.size === 0) return store
    return {
      maxTxnOps: Math.min(store.maxTxnOps, SHARED.maxTxnOps),
      maxRequestBytes: Math.min(store.maxRequestBytes, SHARED.maxRequestBytes),
    }
  }

  /**
   * Returns the conditions that verify the attempt's reads at commit time. Conditions already in
   * the batch are omitted.
   */
  #listConditions(attempt: Attempt, maxComparedKeys: number): Map<string, Condition> {
    const conditions = new Map<string, Condition>()
    const require = (id: string, condition: Condition): void => {
      if (!this.conditions.has(id)) conditions.set(id, condition)
    }
    const requireSame = (key: string): void =>
      require(key, { key, modRevision: this.#snapshot.peek(key)?.modRevision ?? 0 })
    const unwritten = { is: '<', modRevision: this.#snapshot.revision + 1 } as const

    // Require every key that was read to be unchanged. Skip keys that this batch writes, because
    // their values did not come from the snapshot.
    for (const key of attempt.reads.keys()) if (!this.writes.has(key)) requireSame(key)
    for (const { range, stored, count } of attempt.scans) {
      require(`${range.from}\n${range.to}`, { key: range, ...unwritten })
      // An etcd range comparison detects inserts and updates, but not deletes. Check for deletes
      // separately.
      const marker = this.#store.layout.deletionMarker(range.from)
      if (count !== undefined || stored.length > maxComparedKeys) {
        require(marker, { key: marker, ...unwritten })
        require(`${marker}\n`, { key: marker, is: '>', version: 0 })
      } else for (const { key } of stored) requireSame(key)
    }
    return conditions
  }
}

/** Computes the commit size needed to delete a row and its index entries. */
export function measureDeletion(store: Store, row: string, entries: readonly string[]): Sizes {
  const { layout } = store
  const deleted = [row, ...entries]
  const written = [...deleted, ...new Set(deleted.map((key) => layout.deletionMarker(key)))]
  const bytes = [layout.catalog, row, ...written].reduce((sum, key) => sum + measure(key), 0)
  return {
    maxTxnOps: written.length + SESSION_OPS,
    maxRequestBytes: measureOverhead(store) + bytes,
  }
}

function measureOverhead({ layout }: Store): number {
  return RESERVED_BYTES + 3 * Buffer.byteLength(layout.prefix)
}

function measure(key: string, value = ''): number {
  return OPERATION_BYTES + Buffer.byteLength(key) + Buffer.byteLength(value)
}
