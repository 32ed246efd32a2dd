import { checkSpaceForCompaction } from '@coracle/raft-core/internal'
import type { EngineName } from './engine.ts'
import type { FileSystem } from './file-system.ts'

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

  /** Rejects with the cause `ENOSPC` unless a compaction fits that does not copy `skippedBytes` of the data. */
  async check(skippedBytes: number): Promise<void> {
    const space = await this.#fileSystem.space()
    if (space === null) return
    const logBytes = await this.#sizeOf(/^\d+\.log$/)
    const tableBytes = await this.#sizeOf(/^\d+\.(?:ldb|sst|blob)$/)
    const copiedBytes = logBytes + tableBytes - skippedBytes
    const stepBytes = Math.min(copiedBytes, MAX_STEP_BYTES[this.#engineName])
    // The first step writes the content of the log to a table.
    checkSpaceForCompaction(this.#location, space, Math.max(logBytes, stepBytes))
  }

  async #sizeOf(names: RegExp): Promise<number> {
    let bytes = 0
    for (const name of await this.#fileSystem.list())
      if (names.test(name)) bytes += (await this.#fileSystem.size(name)) ?? 0
    return bytes
  }
}
