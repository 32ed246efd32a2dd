import { checkSpaceForCompaction } from '@coracle/raft-core/internal'
import type { EngineName } from './engine.ts'
import type { FileSystem } from './file-system.ts'

/** A compaction starts by writing the content of the log to a table. */
const DATA_FILE = /^\d+\.(?:log|ldb|sst|blob)$/
const LOG_FILE = /^\d+\.log$/

/**
 * The most that a compaction writes before it deletes its input. LevelDB's largest step merges level 0,
 * which has up to twelve memtables, with level 1. RocksDB can rewrite everything in one step.
 */
const MAX_STEP_BYTES: Record<EngineName, number> = { LevelDB: 512 << 20, RocksDB: Infinity }

/**
 * Decides whether a manual compaction fits on the disk. One that does not fails all later writes, and its
 * partial output keeps the directory from opening.
 */
export class CompactionSpace {
  readonly #location: string
  readonly #fileSystem: FileSystem
  readonly #engineName: EngineName

  constructor(location: string, fileSystem: FileSystem, engineName: EngineName) {
    this.#location = location
    this.#fileSystem = fileSystem
    this.#engineName = engineName
  }

  /** Rejects with the cause `ENOSPC` unless a compaction fits. It does not copy `deletedBytes` of the tables. */
  async check(deletedBytes: number): Promise<void> {
    const space = await this.#fileSystem.space()
    if (space === null) return
    const bytes = (await this.#sizeOf(DATA_FILE)) - deletedBytes
    const outputBytes = Math.min(bytes, MAX_STEP_BYTES[this.#engineName])
    checkSpaceForCompaction(this.#location, space, outputBytes)
  }

  /** Like `check`, for a compaction that copies `copiedBytes` of the tables. */
  async checkStep(copiedBytes: number): Promise<void> {
    const space = await this.#fileSystem.space()
    if (space === null) return
    checkSpaceForCompaction(this.#location, space, copiedBytes + (await this.#sizeOf(LOG_FILE)))
  }

  async #sizeOf(pattern: RegExp): Promise<number> {
    let bytes = 0
    for (const name of await this.#fileSystem.list())
      if (pattern.test(name)) bytes += (await this.#fileSystem.size(name)) ?? 0
    return bytes
  }
}
