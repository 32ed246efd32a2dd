import { mkdir, open, readdir, rename, rm, stat } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { checkStateFileName, type Closable, RaftError, type StateFiles } from '@coracle/raft-core'
import { checkBytes, checkInteger } from '@coracle/raft-core/checks'
import { checkDirectoryOptions } from './arguments.ts'
import { attempt, ioFailed } from './errors.ts'
import { BackgroundSync, writeFully } from './files.ts'
import { isShortage, lacksDescriptors, type WaitForSpace, whenThereIsSpace } from './full-disk.ts'
import { Latency } from './latency.ts'
import { LOCK_FILE, lockDirectory } from './lock.ts'
import { OpenFile } from './open-file.ts'
import { syncDirectory, syncPath } from './sync-directory.ts'

export interface FileStateFilesOptions {
  /** The directory. Created if it is missing; used by one process at a time. */
  readonly location: string
  /** Fsync every file. Without it, a power loss may lose files. Default true. */
  readonly fsync?: boolean
  /** Default: a write to a full disk fails. */
  readonly waitForSpace?: WaitForSpace | undefined
}

/** {@link StateFiles} in a directory, for a durable state machine. */
export function fileStateFiles(options: FileStateFilesOptions): StateFiles & Closable {
  checkDirectoryOptions(options)
  return new DirectoryFiles(resolve(options.location), options.fsync ?? true, options.waitForSpace)
}

/** The suffix of files that are being written. */
const UNFINISHED = '.new'
/** The fsync of the log waits for that of a file, so a file is synced after this many bytes, */
const MIN_SYNC_BYTES = 192 << 10
/** or up to this many, if the disk is still busy with the previous part. */
const MAX_SYNC_BYTES = 1 << 20
/** A read of this size goes to the thread pool: it rarely is all in the page cache. */
const MIN_POOL_BYTES = 128 << 10
/** A request may need thousands of reads, so only those of the page cache count as quick. */
const READ_LATENCY = { quickMs: 0.1, maxCountedMs: 1 }
/** The maximum number of open files: a server reserves few descriptors for its storage. */
const MAX_OPEN = 32

class DirectoryFiles implements StateFiles {
  readonly location: string
  readonly #fsync: boolean
  readonly #waitForSpace: WaitForSpace | undefined
  readonly #latency = new Latency(READ_LATENCY)
  /** Settles when the directory is locked. */
  #lock: Promise<AsyncDisposable> | null = null
  #isDisposed = false
  readonly #writing = new Set<string>()
  /** The most recently used ones, in this order. */
  readonly #open = new Map<string, OpenFile>()

  constructor(location: string, fsync: boolean, waitForSpace: WaitForSpace | undefined) {
    this.#waitForSpace = waitForSpace
    this.location = location
    this.#fsync = fsync
  }

  async names(): Promise<readonly string[]> {
    await this.#use()
    const names = await this.#withSpace(undefined, () => readdir(this.location))
    return names.filter((name) => isStateFile(name))
  }

  async write(name: string, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    checkStateFileName(name)
    await this.#use()
    if (this.#writing.has(name)) throw new RangeError(`the file ${name} is being written`)
    this.#writing.add(name)
    try {
      if (await attempt(this.location, () => exists(this.#path(name))))
        throw new RangeError(`the file ${name} exists`)
      await this.#create(name, chunks)
    } finally {
      this.#writing.delete(name)
    }
  }

  read(
    name: string,
    offset: number,
    length: number,
    into?: Uint8Array,
  ): Uint8Array | Promise<Uint8Array> {
    this.#checkOpen()
    checkRange(offset, length)
    const nowMs = performance.now()
    try {
      if (length < MIN_POOL_BYTES && this.#latency.usesEventLoop(nowMs))
        return this.#readTimed(name, offset, length, nowMs, into)
    } catch (error) {
      // Only a read in the thread pool can wait for a descriptor.
      if (!isShortage(error)) throw error
    }
    return this.#withSpace(name, () => this.#file(name).read(offset, length, into))
  }

  readNow(name: string, offset: number, length: number): Uint8Array {
    checkRange(offset, length)
    return this.#readTimed(name, offset, length, performance.now())
  }

  #readTimed(
    name: string,
    offset: number,
    length: number,
    startedMs: number,
    into?: Uint8Array,
  ): Uint8Array {
    try {
      const bytes = this.#file(name).readNow(offset, length, into)
      this.#latency.add(startedMs, performance.now())
      return bytes
    } catch (error) {
      throw error instanceof RaftError ? error : ioFailed(this.location, error, name)
    }
  }

  async remove(name: string): Promise<void> {
    checkStateFileName(name)
    await this.#use()
    this.#open.get(name)?.close()
    this.#open.delete(name)
    await attempt(this.location, () => rm(this.#path(name), { force: true }))
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  async close(): Promise<void> {
    if (this.#isDisposed) return
    this.#isDisposed = true
    for (const file of this.#open.values()) file.close()
    this.#open.clear()
    const lock = await this.#lock?.catch(() => null)
    await lock?.[Symbol.asyncDispose]()
  }

  /** Locks the directory at the first call. */
  async #use(): Promise<void> {
    this.#checkOpen()
    this.#lock ??= this.#lockDirectory()
    await this.#lock
  }

  async #lockDirectory(): Promise<AsyncDisposable> {
    const { location } = this
    await attempt(location, () => mkdir(location, { recursive: true, mode: 0o700 }))
    const lock = await lockDirectory(location)
    try {
      await attempt(location, () => removeUnfinished(location))
      // The directory may be new, or a process was killed before it had synced the name of a file.
      if (this.#fsync) await attempt(location, () => syncPath(location))
      return lock
    } catch (error) {
      await lock[Symbol.asyncDispose]()
      throw error
    }
  }

  async #create(name: string, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const { location } = this
    const path = this.#path(name)
    const unfinished = `${path}${UNFINISHED}`
    const file = await this.#withSpace(name, () => open(unfinished, 'w', 0o600))
    const sync = new BackgroundSync(file)
    try {
      let position = 0
      let unsynced = 0
      for await (const chunk of chunks) {
        checkBytes('a chunk', chunk)
        for (let at = 0; at < chunk.byteLength;) {
          const part = chunk.subarray(at, at + MAX_SYNC_BYTES - unsynced)
          await this.#withSpace(name, () => writeFully(file, part, position))
          at += part.byteLength
          position += part.byteLength
          unsynced += part.byteLength
          if (unsynced < (sync.isSyncing ? MAX_SYNC_BYTES : MIN_SYNC_BYTES)) continue
          if (this.#fsync) await attempt(location, () => sync.begin(), name)
          unsynced = 0
        }
      }
      if (this.#fsync) await attempt(location, () => sync.finish(), name)
    } catch (error) {
      await sync.settled()
      // The first error is the cause. What cannot be removed now is removed at the next start.
      await Promise.allSettled([file.close()])
      await Promise.allSettled([rm(unfinished, { force: true })])
      throw error
    }
    await attempt(
      location,
      async () => {
        await file.close()
        await this.#withSpace(name, () => rename(unfinished, path))
        if (this.#fsync)
          await whenThereIsSpace(
            this.#waitForSpace,
            () => syncDirectory(location),
            lacksDescriptors,
          )
      },
      name,
    )
  }

  #withSpace<Result>(name: string | undefined, work: () => Promise<Result>): Promise<Result> {
    return attempt(this.location, () => whenThereIsSpace(this.#waitForSpace, work), name)
  }

  #file(name: string): OpenFile {
    this.#checkOpen()
    // The order of use matters only when files have to be closed.
    const known = this.#open.get(name)
    if (known !== undefined && this.#open.size < MAX_OPEN) return known
    const file = known ?? new OpenFile(this.#path(name))
    this.#open.delete(name)
    this.#open.set(name, file)
    if (this.#open.size > MAX_OPEN)
      for (const [oldest, unused] of this.#open) {
        this.#open.delete(oldest)
        unused.close()
        break
      }
    return file
  }

  #path(name: string): string {
    return join(this.location, name)
  }

  #checkOpen(): void {
    if (this.#isDisposed) throw new RaftError('STOPPED', 'the state files were disposed')
  }
}

function checkRange(offset: number, length: number): void {
  checkInteger('offset', offset)
  if (length !== Infinity) checkInteger('length', length)
}

/** Other files in the directory are ignored, such as `lost+found` of a mounted volume. */
function isStateFile(name: string): boolean {
  try {
    checkStateFileName(name)
    return !LOCK_FILE.test(name)
  } catch {
    return false
  }
}

async function exists(path: string): Promise<boolean> {
  return stat(path).then(
    () => true,
    (error: NodeJS.ErrnoException) => {
      if (error.code === 'ENOENT') return false
      throw error
    },
  )
}

/** Removes files that were being written at a crash. */
async function removeUnfinished(location: string): Promise<void> {
  for (const name of await readdir(location))
    if (name.endsWith(UNFINISHED)) await rm(join(location, name))
}
