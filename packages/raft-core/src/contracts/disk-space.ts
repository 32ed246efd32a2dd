/** Recognizes a full disk, and keeps a disposable snapshot from filling it. */
import { StorageError } from './storage-error.ts'

/** The free space that a large disposable snapshot leaves for the log and the storage engine. */
const RESERVE_BYTES = 64 << 20

/** The result of `statfs`. */
interface FileSystem {
  readonly blocks: number
  readonly bavail: number
  readonly bsize: number
}

/**
 * Throws an error with the cause `ENOSPC` if a disposable snapshot, of which `writtenBytes` are
 * written, must not grow any further. A small snapshot needs a smaller reserve, so that it still fits
 * on a small disk. Some file systems report no size, and are not checked.
 *
 * @internal
 */
export function checkSpaceForSnapshot(
  location: string,
  { blocks, bavail, bsize }: FileSystem,
  writtenBytes: number,
): void {
  if (blocks === 0 || bavail * bsize >= Math.min(RESERVE_BYTES, 2 * writtenBytes)) return
  const cause = Object.assign(new Error('ENOSPC: the remaining space is reserved for the log'), {
    code: 'ENOSPC',
  })
  const message = `has no space for the snapshot after ${writtenBytes} bytes`
  throw new StorageError('IO_FAILED', message, { location, cause })
}

/**
 * Whether an error, or one of its causes, reports a full disk or an exhausted quota.
 *
 * @internal
 */
export function isDiskFull(error: unknown): boolean {
  if (!(error instanceof Error)) return false
  const { code } = error as { readonly code?: unknown }
  return code === 'ENOSPC' || code === 'EDQUOT' || isDiskFull(error.cause)
}
