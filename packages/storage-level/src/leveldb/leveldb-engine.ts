import { stat } from 'node:fs/promises'
import { join } from 'node:path'
import { ClassicLevel } from 'classic-level'
import type { Engine, EngineBatch, EngineIterator, KeyQuery } from '../engine.ts'
import { closeAfterError } from '../errors.ts'
import type { KeyRange } from '../keys.ts'
import { type LevelDb, openSafely } from './open.ts'
import { Ownership } from './ownership.ts'

/** LevelDB compacts levels 0 and 1 by itself when they exceed these limits. */
const LEVEL_0_TABLES = 3
const LEVEL_1_MIB = 10

/** classic-level, with the safeguards that it lacks. */
export class LevelDbEngine implements Engine {
  readonly #location: string
  readonly #writeBufferSize: number
  readonly #fsync: boolean
  #opened: LevelDb | null = null
  #ownership: Ownership | null = null
  #initialHistoryBytes = 0
  #lastWrite: Promise<void> = Promise.resolve()

  constructor(location: string, writeBufferBytes: number, fsync: boolean) {
    this.#location = location
    this.#writeBufferSize = writeBufferBytes
    this.#fsync = fsync
  }

  get #database(): LevelDb {
    if (this.#opened === null) throw new Error('the database is not open')
    return this.#opened
  }

  /** Each compaction extends the manifest and `LOG`, which LevelDB replaces only when it opens. */
  async needsReopening(): Promise<boolean> {
    return (await this.#measureHistory()) - this.#initialHistoryBytes > this.#writeBufferSize / 2
  }

  async open(): Promise<void> {
    this.#opened = await openSafely(this.#location, this.#fsync, async (options) => {
      const database: LevelDb = new ClassicLevel(this.#location, {
        ...options,
        keyEncoding: 'view',
        valueEncoding: 'view',
        writeBufferSize: this.#writeBufferSize,
      })
      await database.open()
      return database
    })
    try {
      this.#ownership = await Ownership.acquire(this.#location)
      this.#initialHistoryBytes = await this.#measureHistory()
    } catch (error) {
      await closeAfterError(this)
      throw error
    }
  }

  get(key: Uint8Array): Promise<Uint8Array | undefined> {
    return this.#database.get(key)
  }

  iterator(range: KeyRange & { readonly highWaterMarkBytes: number }): EngineIterator {
    return this.#database.iterator(range)
  }

  keys(query: KeyQuery): { all(): Promise<Uint8Array[]> } {
    return this.#database.keys(query)
  }

  batch(): EngineBatch {
    const batch = this.#database.batch()
    return {
      put: (key, value) => batch.put(key, value),
      del: (key) => batch.del(key),
      // Serialize writes and stop after a failure. LevelDB would append the next one to a torn record.
      write: (options) => (this.#lastWrite = this.#lastWrite.then(() => batch.write(options))),
    }
  }

  checkOwnership(): void {
    this.#ownership?.check()
  }

  approximateSize(start: Uint8Array, end: Uint8Array): Promise<number> {
    return this.#database.approximateSize(start, end)
  }

  recentTables(): { bytes: number; isBacklog: boolean } {
    // Each row starts with a level, its number of tables, and its size in MiB.
    const rows = this.#database.getProperty('leveldb.stats').matchAll(/^ +([01]) +(\d+) +(\d+)/gm)
    let bytes = 0
    let isBacklog = false
    for (const [, level, tables, size] of rows) {
      bytes += Number(size) * 2 ** 20
      isBacklog ||= level === '0' ? Number(tables) > LEVEL_0_TABLES : Number(size) > LEVEL_1_MIB
    }
    return { bytes, isBacklog }
  }

  async compactRange(start: Uint8Array, end: Uint8Array): Promise<void> {
    // A compaction would delete the files of the directory's new owner.
    this.checkOwnership()
    await this.#database.compactRange(start, end)
  }

  async close(): Promise<void> {
    await Promise.allSettled([this.#lastWrite])
    await this.#opened?.close()
    // The next start deletes the file if this fails.
    await Promise.allSettled([this.#ownership?.release()])
  }

  /** A file that cannot be measured counts as empty, because LevelDB also runs without its `LOG`. */
  async #measureHistory(): Promise<number> {
    let bytes = 0
    for (const path of [this.#ownership?.manifestPath ?? '', join(this.#location, 'LOG')])
      bytes += (await stat(path).catch(() => null))?.size ?? 0
    return bytes
  }
}
