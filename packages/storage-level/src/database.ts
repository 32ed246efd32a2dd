import { crc32 } from 'node:zlib'
import { corruptionError, StorageError } from '@coracle/raft-core'
import { CodecError, Reader, Writer } from '@coracle/raft-core/codec'
import type { Engine } from './engine.ts'
import { keyName, type KeyRange } from './keys.ts'

/** Writes the content of a value. */
export type Fill = (writer: Writer) => void

/** Several changes that are written atomically. */
export interface Batch {
  put(key: Uint8Array, fill: Fill, capacityBytes?: number): void
  delete(key: Uint8Array): void
}

/**
 * LevelDB with an additional checksum for every value, and errors that name the directory and the
 * key. LevelDB's own checksums do not suffice: it reads tables without verifying them, and silently
 * skips corrupted parts of its write-ahead log.
 */
export class Database {
  readonly location: string
  readonly #engine: Engine
  readonly #sync: boolean
  #failure: StorageError | null = null

  constructor(location: string, engine: Engine, options: { readonly sync: boolean }) {
    this.location = location
    this.#engine = engine
    this.#sync = options.sync
  }

  /** The decoded value, or undefined if the key does not exist. */
  async read<T>(key: Uint8Array, decode: (reader: Reader) => T): Promise<T | undefined> {
    const value = await this.#attempt(() => this.#engine.get(key))
    return value === undefined ? undefined : this.#open(key, value, decode)
  }

  /**
   * Decodes the values of these keys in order, until `wantsMore` returns false. Reads a snapshot of
   * the database from the time of the call. `maxBytes` is the approximate size needed.
   */
  async visit<T>(
    keys: KeyRange,
    visitor: {
      readonly decode: (reader: Reader) => T
      readonly wantsMore: (value: T) => boolean
      readonly maxBytes: number
    },
  ): Promise<void> {
    const highWaterMarkBytes = Math.min(Math.max(visitor.maxBytes, 16 << 10), 1 << 20)
    const iterator = this.#engine.iterator({ ...keys, highWaterMarkBytes })
    try {
      for (;;) {
        const sealed = await this.#attempt(() => iterator.nextv(1_000))
        if (sealed.length === 0) return
        for (const [key, value] of sealed)
          if (!visitor.wantsMore(this.#open(key, value, visitor.decode))) return
      }
    } finally {
      await iterator.close()
    }
  }

  /** The keys in a range, optionally limited, from its start or its end. */
  keys(
    range: KeyRange,
    options: { limit?: number; reverse?: boolean } = {},
  ): Promise<Uint8Array[]> {
    return this.#attempt(() => this.#engine.keys({ ...range, ...options }).all())
  }

  /** Writes the batch atomically, and resolves when it is durable. */
  async write(fill: (batch: Batch) => void): Promise<void> {
    if (this.#failure !== null) throw this.#failure
    const batch = this.#engine.batch()
    fill({
      put: (key, write, capacityBytes) => batch.put(key, seal(key, write, capacityBytes)),
      delete: (key) => batch.del(key),
    })
    try {
      await this.#attempt(() => batch.write({ sync: this.#sync }))
    } catch (error) {
      this.fail(error)
      throw error
    }
  }

  /**
   * Rejects all further writes. After a failed write the content of the disk is unknown, and later
   * writes in LevelDB's write-ahead log would make the incomplete one look like corruption.
   */
  fail(error: unknown): void {
    if (error instanceof StorageError) this.#failure ??= error
  }

  /** Compacts the LevelDB tables: removes deleted and overwritten values from the disk. */
  async rewrite(): Promise<void> {
    await this.#attempt(() => this.#engine.compactRange(Uint8Array.of(0), Uint8Array.of(0xff)))
  }

  async close(): Promise<void> {
    await this.#engine.close()
  }

  /** An error for corrupted data in this directory. */
  corruption(what: string, cause?: unknown): StorageError {
    return corruptionError(this.location, what, cause)
  }

  /** Verifies the checksum of a value and decodes it. */
  #open<T>(key: Uint8Array, value: Uint8Array, decode: (reader: Reader) => T): T {
    try {
      const reader = new Reader(value)
      const checksum = reader.u32()
      if (checksum !== crc32(value.subarray(4), crc32(key)))
        throw new CodecError('checksum mismatch')
      const decoded = decode(reader)
      reader.end()
      return decoded
    } catch (cause) {
      throw this.corruption(`the record ${keyName(key)} cannot be read`, cause)
    }
  }

  /** Converts errors of LevelDB into a StorageError with the directory. */
  async #attempt<T>(work: () => Promise<T>): Promise<T> {
    try {
      return await work()
    } catch (cause) {
      if ((cause as { code?: unknown }).code === 'LEVEL_CORRUPTION')
        throw this.corruption('the database engine cannot read it', cause)
      throw new StorageError('IO_FAILED', `cannot be read or written: ${String(cause)}`, {
        location: this.location,
        cause,
      })
    }
  }
}

function seal(key: Uint8Array, fill: Fill, capacityBytes: number = 60): Uint8Array {
  const writer = new Writer(4 + capacityBytes)
  writer.u32(0)
  fill(writer)
  writer.patchU32(0, crc32(writer.since(4), crc32(key)))
  return writer.finish()
}
