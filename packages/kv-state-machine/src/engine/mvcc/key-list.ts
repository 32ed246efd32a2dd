import { assert } from '@coracle/raft-core'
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

/** The live entries of a page in [from, to). */
interface Run {
  readonly page: Page
  readonly from: number
  to: number
  /**
   * A historical version to return instead of the latest version. Set only if the range contains a
   * single entry.
   */
  readonly older: Newest | null
}

/**
 * A group of index entry ranges that are encoded together. `entries` and `keyBytes` are upper
 * bounds.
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
 * The keys selected by a keys-only read. The list stores ranges of index entries, so a whole index
 * page takes no more memory than a single key.
 *
 * The list references the store's mutable pages to avoid copying them. Either consume it
 * synchronously, or call {@link freeze} before the store changes.
 */
export class KeyList {
  length = 0
  readonly #log: LogView
  /**
   * Varint size of the highest revision. Revisions are padded to this width, so the encoded size
   * can be computed without looking them up.
   */
  readonly #revisionBytes: number
  readonly #batches: Batch[] = []
  /**
   * Set to null by {@link freeze}, so that index pages outside this list can be garbage-collected.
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

  /** Adds the live keys in slots [from, to). */
  addNewest(page: Page, from: number, to: number): void {
    this.length += page.liveBetween(from, to)
    // Use smaller ranges for long keys, because prefix-compressed keys can expand to far more than
    // the page size.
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
    // The index may change while this task yields between batches, so isolate the list from writes
    // first. Even a short list can have several batches if its range contains many tombstones.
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

  /** Encodes a batch as repeated protobuf field number `field`. */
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
   * Returns a key's mod revision, which the index does not store. For version 1 it equals the
   * create revision, so the slower log lookup is skipped.
   */
  #revisionOf({ ref, version, createRevision }: Newest): number {
    if (version === 1) return createRevision
    const found = locate(this.#log, ref)
    assert(found !== null, 'the log contains every version in the index')
    return found.segment.main(found.slot)
  }
}
