import {
  type AppendBatch,
  type Entry,
  type HardState,
  INITIAL_HARD_STATE,
  LogOutline,
  type LogIndex,
  type Owner,
  type Position,
  type SnapshotMeta,
  type Stored,
} from '@coracle/raft-core'
import { crc32, decodeEntry, encodeEntry } from '@coracle/raft-core/codec'
import {
  decodeHardState,
  decodeSnapshotMeta,
  encodeHardState,
  encodeSnapshotMeta,
} from '@coracle/raft-core/internal'
import type { Random } from '../environment/random.ts'

/** A checksum mismatch on read. */
export class DiskCorruption extends Error {
  override readonly name = 'DiskCorruption'
}

/** An injected write failure. */
export class DiskFailure extends Error {
  override readonly name = 'DiskFailure'
}

/** Whether the error, or any error in its `cause` chain, is an injected disk fault. */
export function isDiskError(cause: unknown): boolean {
  if (cause instanceof DiskFailure || cause instanceof DiskCorruption) return true
  return cause instanceof Error && cause.cause !== undefined && isDiskError(cause.cause)
}

/** Checksummed bytes. Corruption is detected on the next read. */
export class Checksummed {
  #bytes: Uint8Array
  readonly #whole: Uint8Array
  readonly #checksum: number

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes
    this.#whole = bytes
    this.#checksum = crc32(bytes)
  }

  get length(): number {
    return this.#whole.length
  }

  verified(what: string): Uint8Array {
    if (crc32(this.#bytes) !== this.#checksum)
      throw new DiskCorruption(`checksum mismatch in ${what}`)
    return this.#bytes
  }

  /** Flips one bit. */
  rot(random: Random): void {
    if (this.#bytes.length === 0) return
    const at = random.whole(0, this.#bytes.length - 1)
    this.#bytes = this.#bytes.slice()
    this.#bytes[at] = (this.#bytes[at] as number) ^ (1 << random.whole(0, 7))
  }

  repair(): void {
    this.#bytes = this.#whole
  }
}

export interface ChecksummedSnapshot {
  readonly meta: SnapshotMeta
  readonly checksummedMeta: Checksummed
  readonly chunks: readonly Checksummed[]
}

/** The durable content of a disk. */
export class Content {
  hardState: HardState = INITIAL_HARD_STATE
  #owner: Owner | null = null
  #checksummedHardState = new Checksummed(encodeHardState(INITIAL_HARD_STATE))
  readonly outline: LogOutline = new LogOutline()
  #snapshot: ChecksummedSnapshot | null = null
  /** The entries after `outline.compacted`. */
  #entries: { readonly entry: Entry; readonly record: Checksummed }[] = []
  #memberships: readonly Entry[] = []
  #corrupt: Checksummed[] = []
  /** The partial record left by a torn write. */
  #torn: Uint8Array = new Uint8Array(0)

  get snapshot(): ChecksummedSnapshot | null {
    return this.#snapshot
  }

  get isCorrupt(): boolean {
    return this.#corrupt.length > 0
  }

  /** The entries that change the membership. */
  get memberships(): readonly Entry[] {
    return this.#memberships
  }

  write(batch: AppendBatch): void {
    const { reset, entries, hardState, owner } = batch
    this.outline.append(batch)
    if (reset !== null) {
      this.#entries = []
      this.#memberships = []
    }
    const [first] = entries
    if (first !== undefined) {
      this.#memberships = [
        ...this.#memberships.filter(({ index }) => index < first.index),
        ...entries.filter(({ type }) => type === 'membership'),
      ]
      this.#entries.length = first.index - 1 - this.outline.compacted.index
      for (const entry of entries)
        this.#entries.push({ entry, record: new Checksummed(encodeEntry(entry)) })
    }
    if (owner !== undefined) this.#owner = owner
    if (hardState === null) return
    this.hardState = hardState
    this.#checksummedHardState = new Checksummed(encodeHardState(hardState))
  }

  writeSnapshot(meta: SnapshotMeta, chunks: readonly Uint8Array[]): void {
    this.#snapshot = {
      meta,
      checksummedMeta: new Checksummed(encodeSnapshotMeta(meta)),
      chunks: chunks.map((chunk) => new Checksummed(chunk)),
    }
  }

  copyFrom(source: Content): void {
    const { outline, hardState } = source
    const entries = source.#entries.map(({ entry }) => entry)
    const reset = outline.compacted.index === 0 ? null : outline.compacted
    this.write({ reset, entries, hardState })
    this.#owner = source.#owner
    this.#snapshot = source.#snapshot
  }

  /** Simulates a torn write by keeping only a prefix of the batch's record. */
  tear(batch: AppendBatch, random: Random): void {
    const bytes = recordOf(batch)
    this.#torn = bytes.slice(0, random.whole(1, bytes.length - 1))
  }

  /**
   * Discards the partial record left by a torn write. Throws if the record unexpectedly has a valid
   * checksum.
   */
  dropTorn(): void {
    if (isRecord(this.#torn)) throw new RangeError('a torn write has a valid checksum')
    this.#torn = new Uint8Array(0)
  }

  /** Decodes the persisted state needed for a restart. */
  load(): Pick<Stored, 'hardState' | 'snapshot' | 'owner'> {
    const hardState = decodeHardState(this.#checksummedHardState.verified('the hard state'))
    const snapshot =
      this.#snapshot === null
        ? null
        : decodeSnapshotMeta(this.#snapshot.checksummedMeta.verified('the snapshot metadata'))
    return { hardState, snapshot, owner: this.#owner }
  }

  read(from: LogIndex, to: LogIndex, maxBytes: number): readonly Entry[] {
    const taken: Entry[] = []
    let bytes = 0
    for (let index = from; index < to; index++) {
      const { record } = this.#entries[index - 1 - this.outline.compacted.index] as {
        readonly record: Checksummed
      }
      const entry = decodeEntry(record.verified(`entry ${index}`))
      bytes += entry.data.length
      if (bytes > maxBytes && taken.length > 0) break
      taken.push(entry)
    }
    return taken
  }

  compact(position: Position): void {
    const count = position.index - this.outline.compacted.index
    if (count <= 0) return
    this.outline.compact(position)
    this.#entries.splice(0, count)
    this.#memberships = this.#memberships.filter(({ index }) => index > position.index)
  }

  /** Flips one stored bit to simulate bit rot. */
  rot(random: Random): void {
    const records = random.pick([
      [this.#checksummedHardState],
      this.#entries.map((stored) => stored.record),
      this.#snapshot?.chunks ?? [],
    ])
    if (records.length === 0) return
    const victim = random.pick(records)
    victim.rot(random)
    this.#corrupt.push(victim)
  }

  repair(): void {
    for (const record of this.#corrupt) record.repair()
    this.#corrupt = []
  }
}

/** Encodes a batch as length, checksum and payload. */
function recordOf({ entries, hardState }: AppendBatch): Uint8Array {
  const parts = entries.map(encodeEntry)
  if (hardState !== null) parts.push(encodeHardState(hardState))
  const length = parts.reduce((sum, part) => sum + part.length, 0)
  const bytes = new Uint8Array(8 + length)
  let at = 8
  for (const part of parts) {
    bytes.set(part, at)
    at += part.length
  }
  const header = new DataView(bytes.buffer)
  header.setUint32(0, length)
  header.setUint32(4, crc32(bytes.subarray(8)))
  return bytes
}

function isRecord(bytes: Uint8Array): boolean {
  if (bytes.length < 8) return false
  const header = new DataView(bytes.buffer, bytes.byteOffset)
  if (header.getUint32(0) !== bytes.length - 8) return false
  return header.getUint32(4) === crc32(bytes.subarray(8))
}
