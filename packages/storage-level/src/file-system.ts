import * as fs from 'node:fs'
import { type FileHandle, open, readdir, rename, rm, stat, statfs } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { promisify } from 'node:util'
import { retryWhileBusy, type Warn } from '@coracle/raft-core/internal'
import { directoryBytes, volumeFreeBytes } from '@coracle/raft-core/internal/node'
import { ignoreMissing } from './errors.ts'
import { type DirectoryLock, lockDirectory } from './lock.ts'
import { syncDirectory } from './sync-directory.ts'

/** The files of a data directory, by name. The simulator has its own implementation. */
export interface FileSystem {
  /** A snapshot of up to this size stays in the database. */
  readonly maxInlineBytes: number
  /** Absent if no other process can reach the files. */
  lock?(warn?: Warn): Promise<DirectoryLock>
  list(): Promise<readonly string[]>
  /** Creates or empties a file. */
  create(name: string): Promise<OutputFile>
  /** Resolves with null if the file does not exist. */
  open(name: string): Promise<InputFile | null>
  /** Resolves with null if the file does not exist. */
  size(name: string): Promise<number | null>
  /** The size of all files. */
  readonly totalBytes?: () => number
  /** The free space on the volume. */
  readonly freeBytes?: () => number
  rename(from: string, to: string): Promise<void>
  /** Does nothing if the file does not exist. */
  remove(name: string): Promise<void>
  /** Makes the directory's entries durable. */
  sync(): Promise<void>
  /** Resolves with null if the free space is unknown. */
  space(): Promise<{ blocks: number; bavail: number; bsize: number } | null>
}

interface OutputFile {
  append(bytes: Uint8Array): Promise<void>
  sync(): Promise<void>
  close(): Promise<void>
}

interface InputFile {
  /** Reads `length` bytes, or fewer at the end of the file. */
  read(position: number, length: number): Promise<Uint8Array>
  close(): Promise<void>
}

export function fileSystemAt(location: string): FileSystem {
  const path = (name: string): string => join(location, name)
  return {
    maxInlineBytes: 256 << 10,
    lock: (warn) => lockDirectory(location, warn),
    list: () => withDescriptor(() => readdir(location)),
    async create(name) {
      const file = await withDescriptor(() => open(path(name), 'w', 0o600))
      return {
        append: (bytes) => file.writeFile(bytes),
        // Yarn Plug'n'Play does not implement `FileHandle.sync()`.
        sync: () => promisify(fs.fsync)(file.fd),
        close: () => file.close(),
      }
    },
    async open(name) {
      const file = await withDescriptor(() => open(path(name), 'r')).catch(ignoreMissing)
      return file && { read: (...range) => readFully(file, ...range), close: () => file.close() }
    },
    size: async (name) => (await stat(path(name)).catch(ignoreMissing))?.size ?? null,
    totalBytes: () => directoryBytes(fs, location),
    freeBytes: () => volumeFreeBytes(fs, location),
    rename: (from, to) => retryWhileBusy(() => rename(path(from), path(to))),
    remove: (name) => retryWhileBusy(() => rm(path(name), { force: true })),
    sync: () => withDescriptor(() => syncDirectory(location)),
    space: () => statfs(location).catch(() => null),
  }
}

/** Retries for ten seconds if the process is out of file descriptors, because the error stops the node. */
async function withDescriptor<Result>(work: () => Promise<Result>): Promise<Result> {
  for (let retries = 100; ; retries--) {
    try {
      return await work()
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException
      if (retries === 0 || (code !== 'EMFILE' && code !== 'ENFILE')) throw error
      await setTimeout(100)
    }
  }
}

async function readFully(file: FileHandle, position: number, length: number): Promise<Uint8Array> {
  const bytes = Buffer.allocUnsafeSlow(length)
  for (let at = 0; at < length;) {
    const { bytesRead } = await file.read(bytes, at, length - at, position + at)
    if (bytesRead === 0) return bytes.subarray(0, at)
    at += bytesRead
  }
  return bytes
}
