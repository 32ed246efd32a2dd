import { randomUUID } from 'node:crypto'
import { accessSync, statSync } from 'node:fs'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { StorageError } from '@coracle/raft-core'
import type { EngineBatch } from '../engine.ts'
import { type FileSystem, fileSystemAt } from '../file-system.ts'
import { logName, logNumbers } from '../journal.ts'

/** Names an empty file that exists while a process has the database open. The next process deletes it. */
export const OWNER_PREFIX = '.owner-'

/**
 * Confirms that a write which LevelDB has completed will be found by the next start. That is not so if a
 * process that sees neither lock has taken over the directory, or if LevelDB has started a new log, whose
 * name it does not sync.
 */
export class WriteGuard {
  /** The size of LevelDB's manifest and `LOG` when the current log was started, less their initial size. */
  historyBytes = 0
  readonly #location: string
  readonly #files: FileSystem
  readonly #owner = OWNER_PREFIX + randomUUID()
  readonly #ownerPath: string
  #manifest = ''
  #initialBytes = 0
  /** The newest log whose name is durable. */
  #logPath = ''
  #logBytes = 0
  #lastWrite: Promise<void> = Promise.resolve()
  #pending = 0

  constructor(location: string) {
    this.#location = location
    this.#files = fileSystemAt(location)
    this.#ownerPath = join(location, this.#owner)
  }

  /** Call this after LevelDB has opened the directory. */
  async acquire(): Promise<void> {
    await writeFile(this.#ownerPath, '')
    this.#manifest = (await readFile(join(this.#location, 'CURRENT'), 'utf8')).trim()
    this.#initialBytes = await this.#measureHistory()
  }

  release(): Promise<void> {
    return this.#files.remove(this.#owner)
  }

  /** Runs one write at a time, so that growth of the known log shows that the write is in it. */
  write(batch: Pick<EngineBatch, 'write'>, sync: boolean): Promise<void> {
    const run = (): Promise<void> => this.#write(batch, sync)
    // After a failure, all later writes fail too.
    return (this.#lastWrite = this.#pending++ === 0 ? run() : this.#lastWrite.then(run))
  }

  async settled(): Promise<void> {
    await Promise.allSettled([this.#lastWrite])
  }

  /** Earlier releases and other programs leave the owner file, but LevelDB replaces the manifest. */
  checkOwner(): void {
    if (isMissing(this.#ownerPath) || isMissing(join(this.#location, this.#manifest)))
      throw this.#takenOverError()
  }

  async #write(batch: Pick<EngineBatch, 'write'>, sync: boolean): Promise<void> {
    await batch.write({ sync })
    if (isMissing(this.#ownerPath)) throw this.#takenOverError()
    const before = this.#logBytes
    this.#logBytes = sizeOf(this.#logPath)
    if (!(this.#logBytes > before)) await this.#findLog(sync)
    this.#pending -= 1
  }

  async #findLog(sync: boolean): Promise<void> {
    this.checkOwner()
    // Without `sync`, the write does not depend on the directory being readable.
    const names = await (sync ? this.#files.list() : this.#files.list().catch(() => []))
    const newest = logNumbers(names).at(-1)
    const path = newest === undefined ? this.#logPath : join(this.#location, logName(newest))
    if (path === this.#logPath) return
    if (sync) await this.#files.sync()
    this.checkOwner()
    this.#logPath = path
    this.#logBytes = sizeOf(path)
    this.historyBytes = (await this.#measureHistory()) - this.#initialBytes
  }

  async #measureHistory(): Promise<number> {
    return ((await this.#files.size(this.#manifest)) ?? 0) + ((await this.#files.size('LOG')) ?? 0)
  }

  #takenOverError(): StorageError {
    const message =
      'was moved, deleted or opened by another process while it was in use, so the latest writes may be lost; unless it was only moved, replace this member'
    return new StorageError('IO_FAILED', message, { location: this.#location })
  }
}

/** Another error, such as a denied permission, is no evidence of a lost write. */
function isMissing(path: string): boolean {
  try {
    accessSync(path)
    return false
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ENOENT'
  }
}

/** Returns NaN, which fails every comparison, if the size is unknown. */
function sizeOf(path: string): number {
  try {
    return statSync(path).size
  } catch {
    return Number.NaN
  }
}
