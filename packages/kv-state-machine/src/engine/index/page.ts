import type { Reader, Writer } from '@coracle/raft-core/internal'
import { BytePool } from '../../bytes/byte-pool.ts'
import {
  skipVarint,
  varintBytes,
  VarintReader,
  writeVarint,
  writeVarint64,
} from '../../bytes/varint.ts'
import { toBytes, type Key, toKey } from '../key.ts'
import { isLive, NO_REF, type Ref, toSequence } from '../ref.ts'

/**
 * The metadata of a key's latest version. It is kept in the index, so that updating a key needs no
 * disk read.
 */
export interface Newest {
  readonly ref: Ref
  /**
   * The revision at which the key was created. For a deleted key, this field and `version` are 0.
   */
  readonly createRevision: number
  readonly version: number
  readonly lease: bigint
}

/** Pages grow in small increments to limit wasted memory. */
const STEP_BYTES = 512
const STEP_SLOTS = 16

const REF_BYTES = 6
/**
 * Record references below this value are stored in a fixed six-byte field. For larger references,
 * the field holds only the tombstone flag and is followed by the sequence number as a varint.
 */
const LONG_REF = 2 ** (8 * REF_BYTES)
const HAS_LEASE = 1

/** A placeholder shared by all empty pages. A page allocates its own array on the first write. */
const NO_OFFSETS = new Uint32Array(1)
const NO_BYTES = new Uint8Array(0)

const pool = new BytePool()

/** All pages can share one reader, because decoding is synchronous. */
const cursor = new VarintReader()
/** Scratch buffer for encoding an index entry's metadata. */
const encoded = new Uint8Array(REF_BYTES + 8 + 8 + 8 + 10)

/**
 * A leaf page of the B+tree index. Entries are sorted by key and packed into one buffer outside the
 * JavaScript heap. The prefix common to all keys is stored only once.
 *
 * Each entry contains the suffix length, key suffix, record reference, create revision, version and
 * optional lease id. The lowest bit of the version field indicates whether there is a lease id.
 */
export class Page {
  readonly owner: object
  readonly children: null = null
  /** A lower bound on the references of the page's tombstones. Only compaction reads it. */
  oldestTombstone: Ref = Infinity
  /** Common prefix of all keys in the page. */
  #prefix: Key = ''
  #count = 0
  #live = 0
  #stableSince: Ref = NO_REF
  /** Start offset of each entry, followed by the end offset of the last entry. */
  #offsets: Uint32Array = NO_OFFSETS
  #bytes: Uint8Array = NO_BYTES

  constructor(owner: object) {
    this.owner = owner
  }

  /** Reads a page from a file, and attaches its keys to their leases. */
  static read(reader: Reader, owner: object, attach: (lease: bigint, key: Key) => void): Page {
    const page = new Page(owner)
    page.#prefix = toKey(reader.bytes())
    page.#count = reader.u32()
    page.#bytes = reader.bytes().slice()
    page.#offsets = new Uint32Array(page.#count + 1)
    const bytes = page.#bytes
    // Find the offset of each entry. Varints are skipped rather than decoded, because startup loads
    // millions of entries. The lease flag can be read directly from the first byte of the version
    // field.
    for (let slot = 0; slot < page.#count; slot++) {
      const ref = page.ref(slot)
      const versionAt = skipVarint(bytes, cursor.at)
      let end = skipVarint(bytes, versionAt)
      if (isLive(ref)) page.#live += 1
      page.#noteTombstone(ref)
      if (ref > page.#stableSince) page.#stableSince = ref
      if ((bytes[versionAt] as number) & HAS_LEASE) {
        end = skipVarint(bytes, end)
        attach(page.newest(slot).lease, page.key(slot))
      }
      page.#offsets[slot + 1] = end
    }
    return page
  }

  write(writer: Writer): void {
    writer.bytes(toBytes(this.#prefix, pool))
    writer.u32(this.#count)
    writer.bytes(this.#bytes.subarray(0, this.usedBytes))
  }

  copyFor(owner: object): Page {
    const copy = new Page(owner)
    copy.#become(this)
    copy.#offsets = this.#offsets.slice()
    copy.#bytes = this.#bytes.slice()
    return copy
  }

  get count(): number {
    return this.#count
  }

  /** Number of live (non-tombstone) entries. */
  get live(): number {
    return this.#live
  }

  /** A reference to the most recent key creation or deletion in this page. */
  get stableSince(): Ref {
    return this.#stableSince
  }

  /** Counts the live (non-tombstone) entries at positions [from, to) in this page. */
  liveBetween(from: number, to: number): number {
    if (this.#live === this.#count) return to - from
    if (to - from === this.#count) return this.#live
    let live = 0
    for (let at = from; at < to; at++) live += Number(isLive(this.ref(at)))
    return live
  }

  get usedBytes(): number {
    return this.#offset(this.#count)
  }

  /**
   * Finds a key by binary search. Returns its position, or the bitwise complement of the insertion
   * point if the key is missing.
   */
  find(key: Key): number {
    const from = this.#prefix.length
    if (!key.startsWith(this.#prefix)) return key < this.#prefix ? ~0 : ~this.#count
    const bytes = this.#bytes
    const offsets = this.#offsets
    const length = key.length - from
    let low = 0
    let high = this.#count
    // Skip the common prefix when comparing keys. If `key` shares its first n bytes with both
    // bounds of the search range, it also shares them with every entry in between.
    let lowShared = 0
    let highShared = 0
    while (low < high) {
      const middle = (low + high) >>> 1
      let at = offsets[middle] as number
      let rest = bytes[at++] as number
      if (rest > 0x7f) {
        rest = this.#enter(middle)
        at = cursor.at
      }
      const end = at + (rest < length ? rest : length)
      const shared = lowShared < highShared ? lowShared : highShared
      at += shared
      let i = from + shared
      while (at < end && bytes[at] === key.charCodeAt(i)) {
        at += 1
        i += 1
      }
      const difference = at < end ? (bytes[at] as number) - key.charCodeAt(i) : rest - length
      if (difference === 0) return middle
      if (difference < 0) {
        low = middle + 1
        lowShared = i - from
      } else {
        high = middle
        highShared = i - from
      }
    }
    return ~low
  }

  key(slot: number): Key {
    const length = this.#enter(slot)
    return this.#prefix + toKey(this.#bytes.subarray(cursor.at, cursor.at + length))
  }

  keyLength(slot: number): number {
    return this.#prefix.length + this.#enter(slot)
  }

  /** Returns an upper bound on the total size of the keys at positions [from, to). */
  maxKeyBytes(from: number, to: number): number {
    return (to - from) * this.#prefix.length + this.#offset(to) - this.#offset(from)
  }

  /** Copies a key into `target` at `start` and returns the end offset. */
  copyKey(slot: number, target: Uint8Array, start: number): number {
    const prefix = this.#prefix
    const bytes = this.#bytes
    const end = this.#enter(slot) + cursor.at
    let at = start
    for (let i = 0; i < prefix.length; i++) target[at++] = prefix.charCodeAt(i)
    for (let i = cursor.at; i < end; i++) target[at++] = bytes[i] as number
    return at
  }

  /** Returns the first key, for use as a separator in the parent node. */
  separator(): Key {
    return flat(this.key(0))
  }

  ref(slot: number): Ref {
    const at = this.#enter(slot) + cursor.at
    const ref = readRef(this.#bytes, at)
    cursor.at = at + REF_BYTES
    return ref > 1 ? ref : ref + 2 * cursor.next()
  }

  newest(slot: number): Newest {
    const ref = this.ref(slot)
    const createRevision = cursor.next()
    const version = cursor.next()
    const lease = version % 2 === HAS_LEASE ? cursor.next64() : 0n
    return { ref, createRevision, version: Math.floor(version / 2), lease }
  }

  update(slot: number, newest: Newest): void {
    const before = this.ref(slot)
    const at = this.#enter(slot) + cursor.at
    const length = encode(newest)
    this.#resize(slot, at + length)
    this.#write(at, length)
    this.#noteTombstone(newest.ref)
    if (isLive(newest.ref) === isLive(before)) return
    this.#live += isLive(before) ? -1 : 1
    this.#stableSince = newest.ref
  }

  insert(slot: number, key: Key, newest: Newest): void {
    // Keys are sorted, so only a new first or last key can shorten the page's common prefix.
    const isOuter = slot === 0 || slot === this.#count
    if (this.#count === 0) this.#prefix = key
    else if (isOuter && !key.startsWith(this.#prefix))
      this.#become(Page.#of(this.owner, [this.#all], commonPrefix(key, this.#prefix)))
    this.#insertSlot(slot)
    const from = this.#prefix.length
    const rest = key.length - from
    const length = encode(newest)
    const start = this.#offset(slot)
    this.#resize(slot, start + varintBytes(rest) + rest + length)
    let at = writeVarint(this.#bytes, start, rest)
    for (let i = from; i < key.length; i++) this.#bytes[at++] = key.charCodeAt(i)
    this.#write(at, length)
    this.#noteTombstone(newest.ref)
    this.#live += Number(isLive(newest.ref))
    this.#stableSince = newest.ref
  }

  remove(slot: number): void {
    this.#live -= Number(isLive(this.ref(slot)))
    this.#resize(slot, this.#offset(slot))
    this.#offsets.copyWithin(slot, slot + 1, this.#count + 1)
    this.#count -= 1
  }

  /** Returns the keys of the tombstones older than `before`. The caller must remove them. */
  takeTombstones(before: Ref): Key[] {
    const keys: Key[] = []
    this.oldestTombstone = Infinity
    for (let slot = 0; slot < this.#count; slot++) {
      const ref = this.ref(slot)
      if (ref >= before) this.#noteTombstone(ref)
      else if (!isLive(ref)) keys.push(this.key(slot))
    }
    return keys
  }

  /** Splits the page, moving entries at or after `slot` into a new page. */
  splitAt(slot: number): Page {
    const right = Page.#of(this.owner, [{ page: this, from: slot, to: this.#count }])
    this.#become(Page.#of(this.owner, [{ page: this, from: 0, to: slot }]))
    return right
  }

  /** Merges the right sibling into this page. */
  absorb(next: Page): void {
    this.#become(Page.#of(this.owner, [this.#all, next.#all]))
  }

  get #all(): Part {
    return { page: this, from: 0, to: this.#count }
  }

  /**
   * Builds a new page by concatenating slices of existing pages. All keys must start with `prefix`.
   */
  static #of(owner: object, parts: readonly Part[], prefix: Key = findCommonPrefix(parts)): Page {
    const page = new Page(owner)
    page.#prefix = prefix
    for (const part of parts) page.#append(part)
    return page
  }

  #append({ page, from, to }: Part): void {
    const longer = page.#prefix.length - this.#prefix.length
    const added = page.#prefix.slice(this.#prefix.length)
    const dropped = Math.max(-longer, 0)
    const most =
      page.#offset(to) - page.#offset(from) + (to - from) * (longer + (longer > 0 ? 3 : 0))
    this.#reserve(this.#count + to - from, this.usedBytes + most)
    const source = page.#bytes
    const target = this.#bytes
    let at = this.usedBytes
    for (let slot = from; slot < to; slot++) {
      const rest = page.#enter(slot)
      const start = cursor.at + dropped
      const end = page.#offset(slot + 1)
      at = writeVarint(target, at, rest + longer)
      for (let i = 0; i < longer; i++) target[at++] = added.charCodeAt(i)
      for (let i = start; i < end; i++) target[at++] = source[i] as number
      this.#count += 1
      this.#offsets[this.#count] = at
    }
    this.#live += page.liveBetween(from, to)
    this.#stableSince = Math.max(this.#stableSince, page.#stableSince)
    if (page.#live < page.#count)
      for (let slot = from; slot < to; slot++) this.#noteTombstone(page.ref(slot))
  }

  #noteTombstone(ref: Ref): void {
    if (ref < this.oldestTombstone && !isLive(ref)) this.oldestTombstone = ref
  }

  #become(other: Page): void {
    this.#prefix = other.#prefix
    this.#count = other.#count
    this.#live = other.#live
    this.#stableSince = other.#stableSince
    this.oldestTombstone = other.oldestTombstone
    this.#offsets = other.#offsets
    this.#bytes = other.#bytes
  }

  #offset(slot: number): number {
    return this.#offsets[slot] as number
  }

  /** Positions the cursor at an entry's key suffix and returns the suffix length. */
  #enter(slot: number): number {
    cursor.bytes = this.#bytes
    cursor.at = this.#offset(slot)
    return cursor.next()
  }

  #insertSlot(slot: number): void {
    this.#reserve(this.#count + 1, this.usedBytes)
    this.#offsets.copyWithin(slot + 1, slot, this.#count + 1)
    this.#count += 1
  }

  /** Resizes an entry to end at offset `end`, shifting later entries. */
  #resize(slot: number, end: number): void {
    const before = this.#offset(slot + 1)
    const change = end - before
    if (change === 0) return
    const used = this.usedBytes
    this.#reserve(this.#count, used + change)
    this.#bytes.copyWithin(end, before, used)
    for (let at = slot + 1; at <= this.#count; at++) this.#offsets[at] = this.#offset(at) + change
  }

  #reserve(count: number, bytes: number): void {
    if (count >= this.#offsets.length) {
      const offsets = new Uint32Array(roundUp(count + 1, STEP_SLOTS))
      offsets.set(this.#offsets)
      this.#offsets = offsets
    }
    if (bytes > this.#bytes.length) {
      const grown = new Uint8Array(roundUp(bytes, STEP_BYTES))
      grown.set(this.#bytes)
      this.#bytes = grown
    }
  }

  #write(start: number, length: number): void {
    for (let at = 0; at < length; at++) this.#bytes[start + at] = encoded[at] as number
  }
}

/** A slice of a page: the entries at positions [from, to). */
interface Part {
  readonly page: Page
  readonly from: number
  readonly to: number
}

function findCommonPrefix(parts: readonly Part[]): Key {
  const filled = parts.filter(({ from, to }) => from < to)
  const first = filled[0]
  const last = filled[filled.length - 1]
  if (first === undefined || last === undefined) return ''
  return commonPrefix(first.page.key(first.from), last.page.key(last.to - 1))
}

function commonPrefix(a: Key, b: Key): Key {
  let length = 0
  while (length < a.length && a.charCodeAt(length) === b.charCodeAt(length)) length += 1
  return flat(a.slice(0, length))
}

/** Flattens a sliced or concatenated V8 string to reduce cache misses. */
function flat(key: Key): Key {
  return toKey(toBytes(key, pool))
}

/** Encodes a key's metadata into the scratch buffer, and returns the number of bytes written. */
function encode({ ref, createRevision, version, lease }: Newest): number {
  const isLong = ref >= LONG_REF
  for (
    let at = 0, rest = isLong ? ref % 2 : ref;
    at < REF_BYTES;
    at++, rest = Math.floor(rest / 256)
  )
    encoded[at] = rest
  const refEnd = isLong ? writeVarint(encoded, REF_BYTES, toSequence(ref)) : REF_BYTES
  const at = writeVarint(encoded, refEnd, createRevision)
  if (lease === 0n) return writeVarint(encoded, at, version * 2)
  return writeVarint64(encoded, writeVarint(encoded, at, version * 2 + HAS_LEASE), lease)
}

function readRef(bytes: Uint8Array, at: number): Ref {
  const low =
    (bytes[at] as number) |
    ((bytes[at + 1] as number) << 8) |
    ((bytes[at + 2] as number) << 16) |
    ((bytes[at + 3] as number) << 24)
  return (low >>> 0) + ((bytes[at + 4] as number) | ((bytes[at + 5] as number) << 8)) * 2 ** 32
}

function roundUp(value: number, step: number): number {
  return Math.ceil(value / step) * step
}
