import { checkSpaceForCompaction } from '@coracle/raft-core/internal'
import type { EngineName } from './engine.ts'
import type { FileSystem } from './file-system.ts'

/** A compaction starts by writing the content of the log to a table. */
const DATA_FILE = /^\d+\.(?:log|ldb|sst|blob)$/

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
    let bytes = -deletedBytes
    for (const name of await this.#fileSystem.list())
      if (DATA_FILE.test(name)) bytes += (await this.#fileSystem.size(name)) ?? 0
    const outputBytes = Math.min(bytes, MAX_STEP_BYTES[this.#engineName])
    checkSpaceForCompaction(this.#location, space, outputBytes)
  }
}
