/** Data directory checks and error messages shared by the on-disk storage implementations. */
import { StorageError } from '../contracts/storage-error.ts'

/** In lower case, because Windows varies the case of its names. `Icon\r` is a directory's icon on macOS. */
const SYSTEM_FILES: readonly string[] = [
  'lost+found',
  'desktop.ini',
  'thumbs.db',
  '$recycle.bin',
  'system volume information',
  'icon\r',
]

const REPLACE_ADVICE = 'replace this member of the cluster by a new one'

/**
 * Returns true for hidden files, and for files that an operating system or a file manager creates. They
 * are ignored in a data directory.
 */
export function isFileOfVolume(name: string): boolean {
  return name.startsWith('.') || SYSTEM_FILES.includes(name.toLowerCase())
}

/** Creates the warning for an unused file that could not be deleted. */
export function cleanupError(location: string, name: string, cause: unknown): StorageError {
  const message = `keeps the unused file ${name} until a later start can delete it: ${String(cause)}`
  return new StorageError('IO_FAILED', message, { location, cause })
}

/**
 * Creates the error for corrupted data. Votes and acknowledged entries may be lost, so the node
 * must not rejoin with this data.
 */
export function corruptionError(location: string, what: string, cause?: unknown): StorageError {
  return new StorageError('CORRUPT', `is corrupted: ${what}`, {
    location,
    advice: REPLACE_ADVICE,
    ...(cause === undefined ? {} : { cause }),
  })
}

/**
 * Creates the error for an existing node whose data is missing. If the directory still has the
 * storage's files, its volume is mounted, so a restart cannot help.
 */
export function lostDataError(
  location: string,
  { hasFiles = false }: { readonly hasFiles?: boolean } = {},
): StorageError {
  const message =
    'is missing, or all its data is missing (first check the path, and that the disk is mounted)'
  const advice =
    `${REPLACE_ADVICE} if it has run before: start a node with a new id, and call replaceMember on the ` +
    'leader, or move the groups of a host to it. Without a quorum, recover another member instead. ' +
    'If it has never run, start it once with createIfMissing: true'
  const reason = hasFiles ? undefined : 'missing-data'
  return new StorageError('CORRUPT', message, { location, reason, advice })
}

export function missingSnapshotError(location: string, name: string): StorageError {
  const what = `${name} is missing (do not copy another member's file, which has other data even if its name and size match)`
  return corruptionError(location, what)
}

export function foreignFileError(location: string, name: string): StorageError {
  const message = `contains a file that is not part of a storage: ${name}`
  return new StorageError('NOT_A_STORAGE', message, { location })
}

export function newerFormatError(
  location: string,
  { found, supported }: { readonly found: number; readonly supported: number },
): StorageError {
  const message = `has format ${found}, but this program supports only ${supported}; run the newer version`
  return new StorageError('NEWER_FORMAT', message, { location })
}
