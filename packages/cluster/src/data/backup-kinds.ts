/**
 * Detects the file format and state machine type from magic bytes. The backup header does not
 * record the type.
 */
import { findBackupKind } from '@coracle/raft-core/internal'

export type Packing = 'gzip' | 'zip' | 'zstd' | 'xz' | 'bzip2' | 'tar'
export type StateKind = 'keys' | 'replica'

interface Signature<Name> {
  readonly name: Name
  readonly at: number
  /** Hex-encoded magic bytes. */
  readonly magic: string
}

/** Number of leading bytes needed to match any signature. */
export const HEAD_BYTES = 512

const PACKINGS: readonly Signature<Packing>[] = [
  { name: 'gzip', at: 0, magic: '1f8b08' },
  { name: 'zip', at: 0, magic: '504b0304' },
  { name: 'zstd', at: 0, magic: '28b52ffd' },
  { name: 'xz', at: 0, magic: 'fd377a585a' },
  { name: 'bzip2', at: 0, magic: '425a68' },
  { name: 'tar', at: 257, magic: toHex('ustar') },
]

const STATES: readonly Signature<StateKind>[] = [
  { name: 'keys', at: 0, magic: toHex('CKVS') },
  // A replica snapshot is a CBOR map whose first key is `format`.
  { name: 'replica', at: 1, magic: `66${toHex('format')}` },
]

const OWNERS = {
  keys: { whose: 'a key-value server', how: 'restoreEmbedded or coracle snapshot restore' },
  replica: { whose: 'a replica', how: 'restoreBackup of @coracle/replica' },
  other: { whose: 'another state machine', how: 'restoreBackup of @coracle/cluster' },
}

export function findPacking(head: Uint8Array): Packing | undefined {
  return find(PACKINGS, head)
}

export const findFormat: typeof findBackupKind = findBackupKind

export function findStateKind(firstChunk: Uint8Array): StateKind | 'other' {
  return find(STATES, firstChunk) ?? 'other'
}

export function wrongKind(found: StateKind | 'other'): RangeError {
  const { whose, how } = OWNERS[found]
  return new RangeError(`this is the backup of ${whose}: restore it with ${how}`)
}

function find<Name>(signatures: readonly Signature<Name>[], head: Uint8Array): Name | undefined {
  const hex = Buffer.from(head.subarray(0, HEAD_BYTES)).toString('hex')
  return signatures.find(({ at, magic }) => hex.startsWith(magic, 2 * at))?.name
}

function toHex(text: string): string {
  return Buffer.from(text).toString('hex')
}
