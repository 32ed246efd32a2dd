/**
 * A hash table from keys to history positions. It is stored outside the V8 heap, because a `Map` of
 * all keys needs more heap than a member that serves them.
 */
import { randomInt } from 'node:crypto'

/** An entry consists of a position, the key's length and the key. */
const POSITION_BYTES = 6
const HEAD_BYTES = POSITION_BYTES + 4
const FNV_PRIME = 0x01_00_01_93

export class KeyIndex {
  readonly #maxBytes: number
  readonly #seed = randomInt(2 ** 31)
  #entries = Buffer.alloc(1 << 16)
  /** The offset of the next entry. Offset 0 is unused, because it marks an empty slot. */
  #end = 1
  /** Entry offsets, with linear probing. The length is a power of two. */
  #slots = new Uint32Array(16)
  #count = 0

  /** Once the index uses `maxBytes`, it permanently stops accepting new keys. */
  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes
  }

  /** Stores the key's position, and returns its previous position. */
  swap(key: Uint8Array, position: number): number | 'new' | 'untracked' {
    const slot = this.#findSlot(key)
    const at = this.#slots[slot] as number
    if (at !== 0) {
      const previous = this.#entries.readUIntLE(at, POSITION_BYTES)
      this.#entries.writeUIntLE(position, at, POSITION_BYTES)
      return previous
    }
    if (this.#end + this.#slots.byteLength >= this.#maxBytes) return 'untracked'
    this.#slots[slot] = this.#append(key, position)
    if (2 * ++this.#count > this.#slots.length) this.#rehash()
    return 'new'
  }

  #append(key: Uint8Array, position: number): number {
    const at = this.#end
    this.#end += HEAD_BYTES + key.length
    if (this.#end > this.#entries.length) {
      const larger = Buffer.alloc(2 * this.#end)
      this.#entries.copy(larger)
      this.#entries = larger
    }
    this.#entries.writeUIntLE(position, at, POSITION_BYTES)
    this.#entries.writeUInt32LE(key.length, at + POSITION_BYTES)
    this.#entries.set(key, at + HEAD_BYTES)
    return at
  }

  /** Returns the slot that holds the key, or the empty slot where it belongs. */
  #findSlot(key: Uint8Array): number {
    let hash = this.#seed
    for (const byte of key) hash = Math.imul(hash ^ byte, FNV_PRIME)
    const mask = this.#slots.length - 1
    for (let slot = (hash ^ (hash >>> 15)) & mask; ; slot = (slot + 1) & mask) {
      const at = this.#slots[slot] as number
      if (at === 0 || this.#keyAt(at).equals(key)) return slot
    }
  }

  #keyAt(at: number): Buffer {
    const start = at + HEAD_BYTES
    return this.#entries.subarray(start, start + this.#entries.readUInt32LE(at + POSITION_BYTES))
  }

  #rehash(): void {
    this.#slots = new Uint32Array(2 * this.#slots.length)
    for (let at = 1; at < this.#end;) {
      const key = this.#keyAt(at)
      this.#slots[this.#findSlot(key)] = at
      at += HEAD_BYTES + key.length
    }
  }
}
