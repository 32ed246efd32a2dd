import type { LogIndex } from '@coracle/raft-core'

/**
 * The database key schema. Integers in keys are big-endian, so they sort numerically.
 *
 * | key | value |
 * |---|---|
 * | `f` | format version |
 * | `b` write | header of the latest write: log bounds and each metadata record's write number |
 * | `h` | metadata: hard state |
 * | `t` | metadata: term runs |
 * | `o` | metadata: storage owner |
 * | `m` | metadata: indexes of membership entries |
 * | `s` | metadata: latest snapshot's generation, chunk count, size and meta, and whether it has a file |
 * | `e` index | consecutive entries, keyed by the last index |
 * | `c` generation chunk | chunk of a snapshot that has no file |
 *
 * Every value starts with a CRC-32 of its key and content. Metadata records then store their write
 * number (see write-sequence.ts).
 *
 * A shared directory has its own `f` and `b` records, and these:
 *
 * | key | value |
 * |---|---|
 * | `n` | metadata: the number of groups that were ever created |
 * | `g` group | the name and state of the group with this number |
 * | `p` | metadata: the group host's record of the process |
 * | `a` group | the group host's record of the group with this number |
 * | `d` group key | one of the above records of that group, except `f` |
 */
export const FORMAT_VERSION = 1
/** The upper half marks the kind of directory. Releases without groups reject it as a newer format. */
export const SHARED_FORMAT_VERSION = 0x1_00_01

const ANNOTATION = letter('a')
const BOUNDS = letter('b')
const CHUNK = letter('c')
const DATA = letter('d')
const ENTRY = letter('e')
const GROUP = letter('g')

export const FORMAT_KEY: Uint8Array = Uint8Array.of(letter('f'))
export const GROUP_COUNT_KEY: Uint8Array = Uint8Array.of(letter('n'))
export const HARD_STATE_KEY: Uint8Array = Uint8Array.of(letter('h'))
export const MEMBERSHIPS_KEY: Uint8Array = Uint8Array.of(letter('m'))
export const OWNER_KEY: Uint8Array = Uint8Array.of(letter('o'))
export const PROCESS_KEY: Uint8Array = Uint8Array.of(letter('p'))
export const SNAPSHOT_KEY: Uint8Array = Uint8Array.of(letter('s'))
export const TERM_RUNS_KEY: Uint8Array = Uint8Array.of(letter('t'))

/** The length of a chunk's key in a shared directory. */
export const MAX_KEY_BYTES = 26

/** A half-open range of keys. */
export interface KeyRange {
  readonly gte: Uint8Array
  readonly lt: Uint8Array
}

export const BOUNDS_KEYS: KeyRange = { gte: Uint8Array.of(BOUNDS), lt: Uint8Array.of(BOUNDS + 1) }
export const CHUNK_KEYS: KeyRange = { gte: Uint8Array.of(CHUNK), lt: Uint8Array.of(CHUNK + 1) }
export const GROUP_KEYS: KeyRange = { gte: Uint8Array.of(GROUP), lt: Uint8Array.of(GROUP + 1) }

export const ANNOTATION_KEYS: KeyRange = {
  gte: Uint8Array.of(ANNOTATION),
  lt: Uint8Array.of(ANNOTATION + 1),
}

export function annotationKey(group: number): Uint8Array {
  return numbered(ANNOTATION, group)
}

export function groupKey(group: number): Uint8Array {
  return numbered(GROUP, group)
}

/** Returns the range of a group's data. `gte` is also the prefix of its keys. */
export function dataKeys(group: number): KeyRange {
  return { gte: numbered(DATA, group), lt: numbered(DATA, group + 1) }
}

export function boundsKey(write: number): Uint8Array {
  return numbered(BOUNDS, write)
}

export function entryKey(index: LogIndex): Uint8Array {
  return numbered(ENTRY, index)
}

/**
 * Returns the key range of records whose last index is in [from, to). The first record may also
 * contain entries before `from`.
 */
export function entryKeys(from: LogIndex, to: LogIndex = Number.MAX_SAFE_INTEGER): KeyRange {
  return { gte: entryKey(from), lt: entryKey(to) }
}

export function chunkKey(generation: number, chunk: number): Uint8Array {
  return numbered(CHUNK, generation, chunk)
}

/** Returns the key range of all chunks in snapshot generations [from, to). */
export function chunkKeys(from: number, to: number): KeyRange {
  return { gte: numbered(CHUNK, from), lt: numbered(CHUNK, to) }
}

/** Extends a range of entries or chunks to all earlier ones, which are normally deleted before it. */
export function extendToStart(range: KeyRange): KeyRange {
  const [kind] = range.gte
  return kind === ENTRY || kind === CHUNK ? { gte: numbered(kind, 0), lt: range.lt } : range
}

/** Decodes the first integer in a key, such as an entry index. */
export function numberIn(key: Uint8Array): number {
  const view = new DataView(key.buffer, key.byteOffset, key.byteLength)
  return key.byteLength < 9 ? 0 : view.getUint32(1) * 2 ** 32 + view.getUint32(5)
}

/** Formats a key for error messages, for example `e/42`. */
export function keyName(key: Uint8Array): string {
  if (key[0] === DATA) return `d/${numberIn(key)}/${keyName(key.subarray(9))}`
  const numbers = Array.from({ length: (key.byteLength - 1) / 8 }, (_, i) =>
    numberIn(key.subarray(i * 8)),
  )
  return [String.fromCharCode(key[0] ?? 0), ...numbers].join('/')
}

function letter(name: string): number {
  return name.charCodeAt(0)
}

/** Avoids a DataView, which would move the key from V8's heap to a separately allocated buffer. */
function numbered(prefix: number, first: number, second?: number): Uint8Array {
  const key = new Uint8Array(second === undefined ? 9 : 17)
  key[0] = prefix
  setNumber(key, 1, first)
  if (second !== undefined) setNumber(key, 9, second)
  return key
}

function setNumber(key: Uint8Array, offset: number, value: number): void {
  const high = Math.floor(value / 2 ** 32)
  for (let at = 0, shift = 24; at < 4; at++, shift -= 8) {
    key[offset + at] = high >>> shift
    key[offset + 4 + at] = value >>> shift
  }
}
