/** Recognizes a full disk, and keeps a snapshot or a compaction from filling it. */
import { StorageError } from '../contracts/storage-error.ts'
import { hasErrorCode } from './error-codes.ts'

/** The free space that a large snapshot leaves for the log and the storage engine. */
const RESERVE_BYTES = 64 << 20
/** Even the smallest compaction creates a few files. */
const MIN_RESERVE_BYTES = 1 << 20

/** The result of `statfs`. */
interface FileSystem {
  readonly blocks: number
  readonly bavail: number
  readonly bsize: number
}

/**
 * Throws an error with the cause `ENOSPC` if a snapshot, of which `writtenBytes` are written, must not
 * grow by `nextBytes`. The reserve is `share` times that size, up to 64 MiB, so that a small snapshot still
 * fits on a small disk. Lower `share` if the log cannot be compacted without the snapshot.
 */
export function checkSpaceForSnapshot(
  location: string,
  fileSystem: FileSystem,
  writtenBytes: number,
  share: number = 2,
  nextBytes: number = 0,
): void {
  const reserve = Math.min(RESERVE_BYTES, Math.ceil(share * writtenBytes))
  if (freeBytes(fileSystem) >= reserve + nextBytes) return
  const message = `has no space for the snapshot after ${writtenBytes} bytes, because ${reserve} bytes must stay free for the log`
  throw noSpaceError(location, message)
}

/**
 * Throws an error with the cause `ENOSPC` unless a storage engine can write `outputBytes`, and still leave
 * space for concurrent appends.
 */
export function checkSpaceForCompaction(
  location: string,
  fileSystem: FileSystem,
  outputBytes: number,
): void {
  const needed =
    outputBytes + Math.min(RESERVE_BYTES, Math.ceil(outputBytes / 4) + MIN_RESERVE_BYTES)
  const free = freeBytes(fileSystem)
  if (free >= needed) return
  const message = `was not compacted, because that needs ${needed} free bytes, and ${free} are free; add space, and then call defragment()`
  throw noSpaceError(location, message)
}

function noSpaceError(location: string, message: string): StorageError {
  const cause = Object.assign(new Error('ENOSPC: the remaining space is reserved for the log'), {
    code: 'ENOSPC',
  })
  return new StorageError('IO_FAILED', message, { location, cause })
}

/** Whether the free space is less than the reserve for the log. */
export function isDiskLow(fileSystem: FileSystem): boolean {
  return freeBytes(fileSystem) < RESERVE_BYTES
}

/** Some file systems report no size, and are not checked. */
function freeBytes({ blocks, bavail, bsize }: FileSystem): number {
  return blocks === 0 ? Infinity : bavail * bsize
}

/** Whether an error, or one of its causes, reports a full disk or an exhausted quota. */
export function isDiskFull(error: unknown): boolean {
  return hasErrorCode(error, ['ENOSPC', 'EDQUOT'])
}
