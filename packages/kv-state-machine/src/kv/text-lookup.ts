/** Small in-process reads that return strings, with a cache of decoded versions. */
import { assert } from '@coracle/raft-core'
import type { Page } from '../engine/index/page.ts'
import { findPage } from '../engine/index/tree.ts'
import type { KeyValue } from '../engine/key-value.ts'
import { type Key, toKey } from '../engine/key.ts'
import { locate, newestBefore } from '../engine/log/change-log.ts'
import { fetchRecords } from '../engine/log/fetch.ts'
import { RecordList } from '../engine/log/record-list.ts'
import { readPair } from '../engine/log/record.ts'
import { findEnd, type Readable, scanned } from '../engine/mvcc/reading.ts'
import { isLive, NO_REF, type Ref } from '../engine/ref.ts'
import type { IoTask } from '../tasks/task.ts'
import { type Lookup, MAX_LOOKUP_BYTES } from './lookup.ts'
import { checkRevision } from './range.ts'
import { ReadCache } from './read-cache.ts'

/**
 * A key-value pair decoded as UTF-8. Readers share it, and must not modify it.
 *
 * @internal
 */
export interface DecodedPair {
  readonly key: string
  readonly value: string
  readonly createRevision: number
  readonly modRevision: number
  readonly version: number
  readonly hasLease: boolean
}

interface Versions {
  readonly keys: readonly string[]
  readonly refs: readonly Ref[]
}

const CACHE_BYTES = 16 << 20
/** Approximate heap size of a cache entry, excluding its characters. */
const ENTRY_BYTES = 200
const NOT_ASCII = /[\x80-\uffff]/

const MAX_BUFFERED_KEY = 256
/** One scratch buffer per key length, which avoids allocating a view for each key. */
const keyBuffers: Uint8Array[] = []
const encoder = new TextEncoder()
/** Strips the byte order mark from values, matching the client's `Pair.text`. */
const valueDecoder = new TextDecoder('utf-8', { fatal: true })
const keyDecoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

/**
 * Reads from one store. Methods return null if the read is too large, the revision is
 * unavailable or the disk is busy, and throw on invalid UTF-8.
 */
export class TextLookup {
  readonly #cache = new ReadCache<DecodedPair>(CACHE_BYTES)
  #isFetching = false

  keys(of: Readable, lookup: Exclude<Lookup, { keys: unknown }>): readonly string[] | null {
    return findVersions(of, lookup)?.keys ?? null
  }

  *pairs(of: Readable, lookup: Lookup): IoTask<(DecodedPair | undefined)[] | null> {
    const versions = findVersions(of, lookup)
    if (versions === null) return null
    const { keys, refs } = versions
    const missed = new RecordList()
    const positions: number[] = []
    let cachedBytes = 0
    const pairs = refs.map((ref, at) => {
      if (!isLive(ref)) return undefined
      const pair = this.#cache.get(ref)
      if (pair === undefined) {
        const found = locate(of.log, ref)
        assert(found !== null, 'the log contains every version in the index')
        missed.add(found.segment, found.slot)
        positions.push(at)
      } else cachedBytes += pair.key.length + pair.value.length
      return pair
    })
    if (cachedBytes + missed.bytes > MAX_LOOKUP_BYTES) return null
    if (missed.length === 0) return pairs
    // Callers do not wait for a slow disk, but send a request instead. Starting more reads that are
    // abandoned would only add to the disk's load.
    if (this.#isFetching && !missed.isInMemory) return null
    const records = yield* this.#isFetching ? fetchRecords(missed) : this.#fetch(missed)
    positions.forEach((at, next) => {
      pairs[at] = this.#decode(
        refs[at] as Ref,
        keys[at] as string,
        readPair(records[next] as Uint8Array),
      )
    })
    return pairs
  }

  *#fetch(list: RecordList): IoTask<Uint8Array[]> {
    this.#isFetching = true
    try {
      return yield* fetchRecords(list)
    } finally {
      this.#isFetching = false
    }
  }

  #decode(ref: Ref, key: string, stored: KeyValue): DecodedPair {
    const { createRevision, modRevision, version } = stored
    const value = valueDecoder.decode(stored.value)
    const hasLease = stored.lease !== 0n
    const bytes = ENTRY_BYTES + heapBytes(key, stored.key) + heapBytes(value, stored.value)
    if (this.#cache.admits(bytes)) {
      // The caller's key may be a slice that retains a much larger string. A separate object literal
      // also keeps V8 from allocating the short-lived pairs below in its old generation.
      const copy = keyDecoder.decode(stored.key)
      this.#cache.add(
        ref,
        { key: copy, value, createRevision, modRevision, version, hasLease },
        bytes,
      )
    }
    return { key, value, createRevision, modRevision, version, hasLease }
  }
}

function findVersions(of: Readable, lookup: Lookup): Versions | null {
  if (checkRevision(of, lookup.revision) !== null) return null
  const { root, log } = of
  const end = findEnd(of, lookup.revision)
  if ('keys' in lookup) {
    const findRef = (text: string): Ref => {
      const key = encodeKey(text)
      const page = findPage(root, key)
      const slot = page.find(key)
      return slot < 0 ? NO_REF : newestBefore(log, page.ref(slot), end)
    }
    return { keys: lookup.keys, refs: lookup.keys.map(findRef) }
  }
  const { limit, descends } = lookup
  const bounds = { from: encodeKey(lookup.from), to: encodeKey(lookup.to), single: false }
  const keys: string[] = []
  const refs: Ref[] = []
  let bytes = 0
  const scan = scanned(root, bounds, { end, descends }, (page, slot) => {
    const ref = newestBefore(log, page.ref(slot), end)
    if (!isLive(ref)) return true
    const key = decodeKey(page, slot)
    bytes += key.length
    keys.push(key)
    return refs.push(ref) < limit && bytes <= MAX_LOOKUP_BYTES
  })
  return scan.next().done && bytes <= MAX_LOOKUP_BYTES ? { keys, refs } : null
}

function encodeKey(text: string): Key {
  return NOT_ASCII.test(text) ? toKey(encoder.encode(text)) : text
}

/** Decodes prefix and suffix together, because a concatenated string must be flattened later. */
function decodeKey(page: Page, slot: number): string {
  const length = page.keyLength(slot)
  const bytes =
    length > MAX_BUFFERED_KEY
      ? new Uint8Array(length)
      : (keyBuffers[length] ??= new Uint8Array(length))
  page.copyKey(slot, bytes, 0)
  return keyDecoder.decode(bytes)
}

/** V8 stores ASCII in one byte per character, and other strings in up to two. */
function heapBytes(text: string, utf8: Uint8Array): number {
  return text.length === utf8.length ? text.length : 2 * text.length
}
