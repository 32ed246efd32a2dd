/** Recognizes a full disk, and keeps a snapshot or a compaction from filling it. */
import { StorageError } from '../contracts/storage-error.ts'
import { hasErrorCode } from './error-codes.ts'

/** The free space that a large snapshot leaves for the log and the storage engine. */
const RESERVE_BYTES = 64 << 20
/** Even the smallest compaction creates a few files. */
const MIN_RESERVE_BYTES = 1 << 20

/** The largest block size that is trusted on every file system. */
const MAX_PLAUSIBLE_BLOCK_BYTES = 64 << 10
const USUAL_BLOCK_BYTES = 4 << 10
/** The types that do count in larger blocks: any on Windows, and NFS, ZFS, CephFS, CIFS, SMB2 and GPFS on Linux. */
const LARGE_BLOCK_TYPES: readonly unknown[] = [
  0, 0x69_69, 0x2f_c1_2f_c1, 0xc3_64_00, 0xff_53_4d_42, 0xfe_53_4d_42, 0x47_50_46_53,
]

/** The result of `statfs`. */
interface FileSystem {
  readonly type?: number
  readonly blocks: number
  readonly bavail: number
  readonly bsize: number
  /** Older releases of Node omit it. */
  readonly frsize?: number
}

/**
 * The free space that a file system reports. Linux counts blocks in `frsize`, whereas `bsize` is the
 * preferred transfer size. On virtiofs, as in Docker Desktop, they are 4 KiB and 1 MiB.
 */
export function availableBytes({ type, bavail, bsize, frsize }: FileSystem): number {
  const isPlausible = bsize <= MAX_PLAUSIBLE_BLOCK_BYTES || LARGE_BLOCK_TYPES.includes(type)
  return bavail * (frsize || (isPlausible ? bsize : USUAL_BLOCK_BYTES))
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
function freeBytes(fileSystem: FileSystem): number {
  return fileSystem.blocks === 0 ? Infinity : availableBytes(fileSystem)
}

/** Whether an error, or one of its causes, reports a full disk or an exhausted quota. */
export function isDiskFull(error: unknown): boolean {
  return hasErrorCode(error, ['ENOSPC', 'EDQUOT'])
}
