/**
 * Fast path for small in-process reads. Returns keys and values as strings, and caches the decoded
 * strings.
 */
import { assert } from '@coracle/raft-core/internal'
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
import { checkRevision } from './range.ts'
import { ReadCache } from './read-cache.ts'

/**
 * A request to read either a list of keys or the first `limit` keys of a range, at a given
 * revision. Keys are Unicode strings.
 */
export type Lookup = { readonly revision: number } & (
  | { readonly keys: readonly string[] }
  | {
      readonly from: string
      readonly to: string
      readonly limit: number
      readonly descends: boolean
    }
)

/** A key-value pair decoded as UTF-8. The object is cached and must not be modified. */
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

/**
 * The maximum result size in bytes. The caller decodes the result synchronously, so a larger result
 * would block the event loop.
 */
const MAX_LOOKUP_BYTES = 2 << 20
const CACHE_BYTES = 16 << 20
/** Approximate heap size of a cache entry, excluding its characters. */
const ENTRY_BYTES = 200

const MAX_BUFFERED_KEY = 256
/** One scratch buffer per key length, which avoids allocating a view for each key. */
const keyBuffers: Uint8Array[] = []
const encoder = new TextEncoder()
/** Strips the byte order mark from values, matching the client's `Pair.text`. */
const valueDecoder = new TextDecoder('utf-8', { fatal: true })
const keyDecoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

/**
 * Reads keys and values from a store as strings. Methods return null if the read is too large, the
 * revision is unavailable or the disk is busy. They throw on invalid UTF-8.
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
    // Do not start a disk read while another is pending. When the disk is slow, callers fall back
    // to a normal request, so the result would be discarded.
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
      // Cache a copy of the key, because a substring can keep its much larger parent string in
      // memory. Also use a separate object literal for cached pairs, or V8 would allocate uncached
      // pairs in the old generation too (pretenuring).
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
  const scan = scanned({ root }, bounds, { end, descends }, (page, slot) => {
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
  return toKey(encoder.encode(text))
}

/**
 * Decodes a key from an index page. The prefix and suffix are joined as bytes, because V8 would
 * have to flatten a concatenated string.
 */
function decodeKey(page: Page, slot: number): string {
  const length = page.keyLength(slot)
  const bytes =
    length > MAX_BUFFERED_KEY
      ? new Uint8Array(length)
      : (keyBuffers[length] ??= new Uint8Array(length))
  page.copyKey(slot, bytes, 0)
  return keyDecoder.decode(bytes)
}

/**
 * Estimates a string's heap size. V8 uses one byte per character for ASCII strings, and up to two
 * bytes otherwise.
 */
function heapBytes(text: string, utf8: Uint8Array): number {
  return text.length === utf8.length ? text.length : 2 * text.length
}
