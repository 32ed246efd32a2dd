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
  /** The version to list in place of the newest, for a run of one entry. */
  readonly older: Newest | null
}

/** Runs that are encoded together, and upper bounds for their entries and the size of their keys. */
interface Batch {
  readonly runs: Run[]
  entries: number
  keyBytes: number
}

/** The store itself, or a view of it, which is frozen already. */
export interface KeySource {
  readonly log: LogView
  /** The revision of reads that specify none. */
  readonly readRevision: number
  freezeKeys?(): unknown
}

const NO_VALUE = new Uint8Array(0)
const pool = new BytePool()

/**
 * The plan of a read without values: runs of entries in the index, so that a whole page costs as much as
 * one key.
 *
 * The store changes its pages in place until it is frozen, and copies them afterwards. A list that is
 * read at once spares it that copying; one that lives longer takes its view with {@link freeze}.
 */
export class KeyList {
  length = 0
  readonly #log: LogView
  /** The size of the highest revision. Every revision is padded to it, so that measuring looks none up. */
  readonly #revisionBytes: number
  readonly #batches: Batch[] = []
  /** Null once the list is frozen, so that it retains only the pages that it lists. */
  #source: KeySource | null

  constructor(source: KeySource) {
    const { segments, firsts, end } = source.log
    this.#source = source
    this.#log = { segments, firsts, end }
    this.#revisionBytes = varintBytes(source.readRevision)
  }

  /** From now on, changes of the store do not show in the list. Idempotent. */
  freeze(): void {
    if (this.#source === null) return
    assert(this.#source.log.end === this.#log.end, 'keys are frozen before the store changes')
    this.#source.freezeKeys?.()
    this.#source = null
  }

  /** Adds the keys that exist in the slots [from, to). */
  addNewest(page: Page, from: number, to: number): void {
    this.length += page.liveBetween(from, to)
    // A page holds its prefix once, however long that is.
    const step = Math.min(BATCH_SIZE, Math.ceil(FETCH_BYTES / (page.keyLength(from) + 1)))
    for (let at = from; at < to; at += step)
      this.#add({ page, from: at, to: Math.min(at + step, to), older: null })
  }

  /** Adds a key as it was before its newest version. */
  addOlder(page: Page, slot: number, older: Newest): void {
    this.length += 1
    this.#add({ page, from: slot, to: slot + 1, older })
  }

  *pairs(): Task<KeyValue[]> {
    // Among many deleted keys, even a few take several batches, between which the index changes.
    if (this.batchCount > 1) this.freeze()
    const pairs: KeyValue[] = []
    for (let at = 0; at < this.batchCount; at++) {
      if (at > 0) yield
      pairs.push(...this.pairsOf(at))
    }
    return pairs
  }

  /** The size of all batches when they are encoded. */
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

  /** A batch as the repeated protobuf field with this number. */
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

  /** The index has no such column, and a lookup in the log misses the processor's cache several times. */
  #revisionOf({ ref, version, createRevision }: Newest): number {
    if (version === 1) return createRevision
    const found = locate(this.#log, ref)
    assert(found !== null, 'the log contains every version in the index')
    return found.segment.main(found.slot)
  }
}
