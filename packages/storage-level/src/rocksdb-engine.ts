import { readdir, rename, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { retryWhileBusy } from '@coracle/raft-core/internal'
import type { Engine, EngineBatch, EngineIterator, KeyQuery } from './engine.ts'
import type { KeyRange } from './keys.ts'
import type { RocksDatabase, RocksDbBinding, RocksTransaction } from './rocksdb-binding.ts'

/**
 * Yield often, because iterators are synchronous and read values from disk even in key-only scans.
 */
const KEYS_PER_TIME_SLICE = 16
/** RocksDB reports a missing blob file as an I/O error. */
const CORRUPTION = /Corruption: |\.blob: No such file/

/** Adapts `@harperfast/rocksdb-js` to the API of classic-level. */
export class RocksDbEngine implements Engine {
  readonly #binding: RocksDbBinding
  readonly #location: string
  readonly #writeBufferSize: number
  #opened: RocksDatabase | null = null
  #lock = 0
  #lastWrite: Promise<void> = Promise.resolve()

  constructor(binding: RocksDbBinding, location: string, writeBufferBytes: number) {
    this.#binding = binding
    this.#location = location
    this.#writeBufferSize = writeBufferBytes
  }

  get #database(): RocksDatabase {
    if (this.#opened === null) throw new Error('the database is not open')
    return this.#opened
  }

  async open(): Promise<void> {
    // Take a separate lock, because the binding bypasses RocksDB's lock by sharing handles within a
    // process.
    this.#lock = this.#binding.tryFileLock(join(this.#location, 'rocksdb.lock'))
    if (this.#lock === 0) throw Object.assign(new Error('locked'), { code: 'LEVEL_LOCKED' })
    try {
      await ensureOptionsFile(this.#location)
      this.#opened = await withErrorCodes(() =>
        this.#binding.RocksDatabase.open(this.#location, {
          encoding: 'binary',
          keyEncoding: 'binary',
          writeBufferSize: this.#writeBufferSize,
          // Use two memtables, like LevelDB. The binding defaults to 16.
          maxWriteBufferNumber: 2,
          // The log is rarely read twice, and the process-wide cache would outlive the storage.
          noBlockCache: true,
        }),
      )
    } catch (error) {
      await this.close()
      throw error
    }
  }

  get(key: Uint8Array): Promise<Uint8Array | undefined> {
    return withErrorCodes(() => this.#database.getBinary(toBuffer(key)))
  }

  iterator(range: KeyRange & { readonly highWaterMarkBytes: number }): EngineIterator {
    const rows = this.#database.getRange(toBounds(range))[Symbol.iterator]()
    let isDone = false
    const nextv: EngineIterator['nextv'] = async (size) => {
      await setImmediate()
      const pairs: [Uint8Array, Uint8Array][] = []
      for (let bytes = 0; !isDone && pairs.length < size && bytes < range.highWaterMarkBytes;) {
        const { done = false, value: row } = rows.next()
        isDone = done
        if (done) break
        pairs.push([row.key, row.value])
        bytes += row.value.byteLength
      }
      return pairs
    }
    return {
      nextv: (size) => withErrorCodes(() => nextv(size)),
      close: async () => {
        rows.return?.()
      },
    }
  }

  keys(query: KeyQuery): { all(): Promise<Uint8Array[]> } {
    const all = async (): Promise<Uint8Array[]> => {
      const keys: Uint8Array[] = []
      const options = { ...toBounds(query), limit: query.limit, values: false }
      const rows = this.#database.getRange(options)[Symbol.iterator]()
      try {
        for (let row = rows.next(); row.done !== true; row = rows.next())
          if (keys.push(row.value.key) % KEYS_PER_TIME_SLICE === 0) await setImmediate()
      } finally {
        // Close the iterator explicitly. Even when exhausted, it prevents obsolete files from being
        // deleted.
        rows.return?.()
      }
      return keys
    }
    return { all: () => withErrorCodes(all) }
  }

  batch(): EngineBatch {
    const changes: ((transaction: RocksTransaction) => void)[] = []
    const commit = async (sync: boolean): Promise<void> => {
      await this.#database.transaction((transaction) => {
        for (const change of changes) change(transaction)
      })
      if (sync) await this.#database.syncWal()
    }
    return {
      put(key, value) {
        const copy = Buffer.from(value)
        changes.push((to) => to.putSync(toBuffer(key), copy))
      },
      del: (key) => changes.push((to) => to.removeSync(toBuffer(key))),
      write: ({ sync }) => {
        // Serialize writes and stop after a failure. Corruption detection assumes that only the
        // last write can be torn.
        this.#lastWrite = this.#lastWrite.then(() => withErrorCodes(() => commit(sync)))
        return this.#lastWrite
      },
    }
  }

  compactRange(start: Uint8Array, end: Uint8Array): Promise<void> {
    const range = toBounds({ gte: start, lt: end })
    return withErrorCodes(() => this.#database.compact({ ...range, bottommost: true }))
  }

  async close(): Promise<void> {
    await Promise.allSettled([this.#lastWrite])
    try {
      this.#opened?.close()
    } finally {
      this.#opened = null
      this.#binding.fileLockRelease(this.#lock)
    }
  }
}

/**
 * Creates a placeholder OPTIONS file if a crash during creation left none, because the binding
 * cannot open a database without it. RocksDB later replaces the placeholder.
 */
async function ensureOptionsFile(location: string): Promise<void> {
  const names = await readdir(location)
  if (!names.includes('CURRENT') || names.some((name) => /^OPTIONS-\d+$/.test(name))) return
  const path = join(location, 'OPTIONS-000001')
  const defaults = '[Version]\noptions_file_version=1.1\n[DBOptions]\n[CFOptions "default"]\n'
  await writeFile(`${path}.dbtmp`, defaults, { flush: true })
  await retryWhileBusy(() => rename(`${path}.dbtmp`, path))
}

/** Converts to a Buffer, because the binding would stringify a plain Uint8Array key. */
function toBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}

function toBounds({ gte, lt, reverse = false }: KeyQuery): object {
  // The binding rejects empty keys.
  const lower = gte.byteLength === 0 ? undefined : toBuffer(gte)
  const upper = toBuffer(lt)
  const [start, end] = reverse ? [upper, lower] : [lower, upper]
  // These flags apply to the lower and upper bound regardless of scan direction.
  return { start, end, reverse, exclusiveStart: false, inclusiveEnd: false }
}

/**
 * Adds the `LEVEL_CORRUPTION` code based on the error message, since most binding errors have no
 * status code.
 */
async function withErrorCodes<Result>(work: () => Result | Promise<Result>): Promise<Result> {
  try {
    return await work()
  } catch (error) {
    if (error instanceof Error && CORRUPTION.test(error.message))
      Object.assign(error, { code: 'LEVEL_CORRUPTION' })
    throw error
  }
}
