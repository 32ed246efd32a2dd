import { resolve } from 'node:path'
import type { Closable, Storage } from '@coracle/raft-core'
import { checkOptional } from '@coracle/raft-core/checks'
import { checkDirectoryOptions } from './arguments.ts'
import { SYSTEM_CALLS } from './disk.ts'
import type { OnError } from './errors.ts'
import { FileStorage as AnyFileStorage } from './file-storage.ts'
import type { WaitForSpace } from './full-disk.ts'
import { SEGMENT_SIZES } from './write-ahead-log.ts'

export { StorageError, type StorageErrorCode } from '@coracle/raft-core'
export { isFileStorage } from './directory.ts'
export { type DiskSpace, diskSpace, type ShortageLog } from './disk-space.ts'
export type { OnError } from './errors.ts'
export { readFully } from './files.ts'
export { syncDirectory, syncPath } from './sync-directory.ts'
export type { WaitForSpace } from './full-disk.ts'
export { isDirectoryInUse } from './lock.ts'
export { salvageEntries } from './salvage.ts'
export { fileStateFiles, type FileStateFilesOptions } from './state-files.ts'

export interface FileStorageOptions {
  /** The data directory. Created if it is missing; used by one storage at a time. */
  readonly location: string
  /**
   * Fsync every write. Without it, a crash of the process loses nothing, but a power loss may lose
   * acknowledged writes, which breaks Raft's guarantees. Default true.
   */
  readonly fsync?: boolean
  /**
   * Set to false for a node that has run before: a missing or empty directory is then rejected as
   * `CORRUPT`, because the votes and entries of the node are lost. An empty directory alone does
   * not show whether it ever had data. Default true.
   */
  readonly createIfMissing?: boolean
  /**
   * Fsync on the event loop while the disk takes about 1 ms or less. This is faster, but a
   * stalled disk also blocks heartbeats, once per stall, so that the other nodes elect a new leader.
   * False: always fsync in the thread pool. Default true.
   */
  readonly blocking?: boolean
  /**
   * Waits if the next segment of the log cannot be allocated. That is tried when the current one is
   * half full, so appends succeed for a while after `onFull`. Snapshots wait too. Default: the
   * call that needs the space fails.
   */
  readonly waitForSpace?: WaitForSpace | undefined
  /** Receives the failures of background work, which no call waits for. Default: `process.emitWarning`. */
  readonly onError?: OnError | undefined
}

export interface FileStorage extends Storage {
  /** Removes segments that are kept for reuse. Reads and writes continue meanwhile. */
  defragment(): Promise<void>
}

/**
 * A storage in a directory, based on plain files. The directory is opened by `load`, which rejects with
 * a {@link StorageError} if it is in use, corrupted, or not a storage.
 */
export function fileStorage(options: FileStorageOptions): FileStorage & Closable {
  checkDirectoryOptions(options)
  checkOptional(options, { createIfMissing: 'boolean', blocking: 'boolean', onError: 'function' })
  const { location, waitForSpace } = options
  return new AnyFileStorage(resolve(location), {
    fsync: options.fsync ?? true,
    createIfMissing: options.createIfMissing ?? true,
    blocking: options.blocking ?? true,
    waitForSpace,
    onError: options.onError ?? undefined,
    calls: SYSTEM_CALLS,
    sizes: SEGMENT_SIZES,
  })
}
