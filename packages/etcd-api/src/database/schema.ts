/** Bucket names and key encodings in etcd's database. */
export type BucketName =
  | 'alarm'
  | 'auth'
  | 'authRoles'
  | 'authUsers'
  | 'cluster'
  | 'key'
  | 'lease'
  | 'members'
  | 'members_removed'
  | 'meta'

/**
 * A decoded key from etcd's `key` bucket. On disk, it is a 17-byte revision, followed by the letter
 * `t` for a tombstone.
 */
export interface ChangeKey {
  readonly main: number
  readonly sub: number
  readonly isDeletion: boolean
}

const REVISION_BYTES = 17
const UNDERSCORE = 0x5f
const DELETION = 0x74

export function decodeChangeKey(bytes: Uint8Array): ChangeKey {
  const isDeletion = bytes.length === REVISION_BYTES + 1 && bytes[REVISION_BYTES] === DELETION
  if ((bytes.length !== REVISION_BYTES && !isDeletion) || bytes[8] !== UNDERSCORE)
    throw new RangeError(`invalid revision of ${bytes.length} bytes`)
  return {
    main: readNumber(bytes, 0),
    sub: readNumber(bytes, 9),
    isDeletion,
  }
}

export function encodeChangeKey({ main, sub, isDeletion }: ChangeKey): Uint8Array {
  const bytes = new Uint8Array(changeKeyBytes(isDeletion))
  writeNumber(bytes, 0, main)
  bytes[8] = UNDERSCORE
  writeNumber(bytes, 9, sub)
  if (isDeletion) bytes[REVISION_BYTES] = DELETION
  return bytes
}

export function changeKeyBytes(isDeletion: boolean): number {
  return isDeletion ? REVISION_BYTES + 1 : REVISION_BYTES
}

/** Encodes a big-endian u64. */
export function encodeNumber(value: number): Uint8Array {
  const bytes = new Uint8Array(8)
  writeNumber(bytes, 0, value)
  return bytes
}

/**
 * Writes a big-endian u64 into a zero-filled buffer. This is faster than allocating a DataView for
 * each key.
 */
function writeNumber(bytes: Uint8Array, start: number, value: number): void {
  for (let at = start + 7, rest = value; rest > 0; at--, rest = Math.floor(rest / 256))
    bytes[at] = rest
}

/** Decodes a big-endian u64. */
export function decodeNumber(bytes: Uint8Array): number {
  if (bytes.length !== 8)
    throw new RangeError(`expected an 8-byte number, but found ${bytes.length} bytes`)
  return readNumber(bytes, 0)
}

function readNumber(bytes: Uint8Array, start: number): number {
  let value = 0
  for (let at = start; at < start + 8; at++) value = value * 256 + (bytes[at] as number)
  if (!Number.isSafeInteger(value)) throw new RangeError(`${value} exceeds the largest revision`)
  return value
}
