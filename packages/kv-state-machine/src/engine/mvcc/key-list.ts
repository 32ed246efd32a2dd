import { assert } from '@coracle/raft-core/internal'
import { BytePool } from '../../bytes/byte-pool.ts'
import { varintBytes } from '../../bytes/varint.ts'
import { BATCH_SIZE } from '../../tasks/batch-size.ts'
import type { Task } from '../../tasks/task.ts'
import type { Newest, Page } from '../index/page.ts'
import type { KeyValue } from '../key-value.ts'
import { locate, type LogView } from '../log/change-log.ts'
import { FETCH_BYTES } from '../log/record-list.ts'
import { view } from '../log/record.ts'
import { isLive } from '../ref.ts'
import { KeyEncoder, keyElementBytes, MAX_KEY_OVERHEAD_BYTES } from './pair-encoding.ts'

/** A range of consecutive entries in an index page. Tombstones in the range are skipped. */
interface Run {
  readonly page: Page
  readonly from: number
  to: number
  /**
   * For a read at a past revision, the key's metadata at that revision. If set, the range contains
   * exactly one key.
   */
  readonly older: Newest | null
}

/**
 * A batch of keys that are encoded together. Its size is an upper bound, because deleted keys are
 * counted too.
 */
interface Batch {
  readonly runs: Run[]
  entries: number
  keyBytes: number
}

/** The store itself, or an immutable view of the store. */
export interface KeySource {
  readonly log: LogView
  /** The default revision for reads. */
  readonly readRevision: number
  freezeKeys?(): unknown
}

const NO_VALUE = new Uint8Array(0)
const pool = new BytePool()

/**
 * The result of a keys-only read. To save memory, it stores ranges of index entries instead of
 * copying the keys.
 *
 * Later writes can modify those index entries. Either consume the list synchronously, or call
 * {@link freeze} before the next write.
 */
export class KeyList {
  length = 0
  readonly #log: LogView
  /**
   * The number of bytes used to encode each key's mod revision. All revisions are padded to the
   * same width, so that the response size can be computed without looking up each one.
   */
  readonly #revisionBytes: number
  readonly #batches: Batch[] = []
  /**
   * The store that is being read. {@link freeze} clears this reference, so that the list does not
   * keep the entire index in memory.
   */
  #source: KeySource | null

  constructor(source: KeySource) {
    const { segments, firsts, end } = source.log
    this.#source = source
    this.#log = { segments, firsts, end }
    this.#revisionBytes = varintBytes(source.readRevision)
  }

  /** Isolates the list from later writes to the store. Idempotent. */
  freeze(): void {
    if (this.#source === null) return
    assert(this.#source.log.end === this.#log.end, 'keys are frozen before the store changes')
    this.#source.freezeKeys?.()
    this.#source = null
  }

  /** Adds the live keys at positions [from, to) of an index page. */
  addNewest(page: Page, from: number, to: number): void {
    this.length += page.liveBetween(from, to)
    // Add long keys in smaller groups. Pages are prefix-compressed, so one page can exceed the
    // batch size once its keys are decompressed.
    const step = Math.min(BATCH_SIZE, Math.ceil(FETCH_BYTES / (page.keyLength(from) + 1)))
    for (let at = from; at < to; at += step)
      this.#add({ page, from: at, to: Math.min(at + step, to), older: null })
  }

  /** Adds a historical version of a key. */
  addOlder(page: Page, slot: number, older: Newest): void {
    this.length += 1
    this.#add({ page, from: slot, to: slot + 1, older })
  }

  *pairs(): Task<KeyValue[]> {
    // Writes can modify the index between batches, so take a snapshot first. Check the batch count
    // rather than the key count, because deleted keys also take up space in batches.
    if (this.batchCount > 1) this.freeze()
    const pairs: KeyValue[] = []
    for (let at = 0; at < this.batchCount; at++) {
      if (at > 0) yield
      pairs.push(...this.pairsOf(at))
    }
    return pairs
  }

  /** Computes the total encoded size. */
  *measure(): Task<number> {
    let bytes = 0
    for (const batch of this.#batches) {
      if (batch !== this.#batches[0]) yield
      for (const run of batch.runs) bytes += this.#measure(run)
    }
    return bytes
  }

  get batchCount(): number {
    return this.#batches.length
  }

  pairsOf(batch: number): KeyValue[] {
    const { runs } = this.#batches[batch] as Batch
    const pairs: KeyValue[] = []
    for (const { page, from, to, older } of runs)
      for (let slot = from; slot < to; slot++) {
        const listed = older ?? page.newest(slot)
        if (!isLive(listed.ref)) continue
        const key = pool.take(page.keyLength(slot))
        page.copyKey(slot, key, 0)
        const { createRevision, version, lease } = listed
        const modRevision = this.#revisionOf(listed)
        pairs.push({ key, value: NO_VALUE, createRevision, modRevision, version, lease })
      }
    return pairs
  }

  /** Encodes a batch of keys as a repeated protobuf field. `field` is the field number. */
  encode(batch: number, field: number): Uint8Array {
    const { runs, entries, keyBytes } = this.#batches[batch] as Batch
    const bytes = new Uint8Array(keyBytes + entries * MAX_KEY_OVERHEAD_BYTES)
    const encoder = new KeyEncoder(bytes, field, this.#revisionBytes)
    for (const run of runs) this.#encode(run, encoder)
    return view(bytes, 0, encoder.end)
  }

  #add(run: Run): void {
    let batch = this.#batches.at(-1)
    if (batch === undefined || batch.entries >= BATCH_SIZE || batch.keyBytes >= FETCH_BYTES)
      this.#batches.push((batch = { runs: [], entries: 0, keyBytes: 0 }))
    batch.entries += run.to - run.from
    batch.keyBytes += run.page.maxKeyBytes(run.from, run.to)
    const last = batch.runs.at(-1)
    const continues = last?.page === run.page && last.to === run.from
    if (continues && last.older === null && run.older === null) last.to = run.to
    else batch.runs.push(run)
  }

  #measure({ page, from, to, older }: Run): number {
    let bytes = 0
    for (let slot = from; slot < to; slot++) {
      const version = older ?? page.newest(slot)
      if (isLive(version.ref))
        bytes += keyElementBytes(page.keyLength(slot), version, this.#revisionBytes)
    }
    return bytes
  }

  #encode({ page, from, to, older }: Run, encoder: KeyEncoder): void {
    for (let slot = from; slot < to; slot++) {
      const version = older ?? page.newest(slot)
      if (isLive(version.ref)) encoder.add(page, slot, version, this.#revisionOf(version))
    }
  }

  /**
   * Returns a key's mod revision. The index does not store it, so it is looked up in the change
   * log. As a fast path, a key that was never updated uses its create revision.
   */
  #revisionOf({ ref, version, createRevision }: Newest): number {
    if (version === 1) return createRevision
    const found = locate(this.#log, ref)
    assert(found !== null, 'the log contains every version in the index')
    return found.segment.main(found.slot)
  }
}
