/** Opens LevelDB so that an I/O error or a crash at any step loses no write. */
import { StorageError } from '@coracle/raft-core'
import type { ClassicLevel } from 'classic-level'
import { closeAfterError, ignoreMissing } from '../errors.ts'
import { type FileSystem, fileSystemAt } from '../file-system.ts'
import { logName, logNumbers } from '../journal.ts'
import { readCurrentManifest } from '../manifest.ts'
import { KEPT_PREFIX, KeptLogs } from './kept-logs.ts'
import { OWNER_PREFIX } from './ownership.ts'

export type LevelDb = ClassicLevel<Uint8Array, Uint8Array>

type Open = (options: { createIfMissing: boolean; errorIfExists?: boolean }) => Promise<LevelDb>

export async function openSafely(location: string, fsync: boolean, open: Open): Promise<LevelDb> {
  const files = fileSystemAt(location)
  const logs = new KeptLogs(location, fsync)
  const names = await files.list()
  const owners = names.filter((name) => name.startsWith(OWNER_PREFIX))
  const hasKeptLogs = names.some((name) => name.startsWith(KEPT_PREFIX))
  const isUnfinished = await isUnfinishedCreation(location, files, names)

  if (owners.length > 0 || hasKeptLogs || isUnfinished) await checkUnlocked(open, files)
  // A previous owner may still run without its lock. It must stop acknowledging before its log is read.
  for (const name of owners) await files.remove(name)
  if (hasKeptLogs) await logs.putBack()
  if (isUnfinished) await undoCreation(files, names)

  let database: LevelDb
  try {
    await logs.keep()
    // LevelDB takes any error in its test for CURRENT as a missing database, and would replace it.
    database = await open({ createIfMissing: isUnfinished || !names.includes('CURRENT') })
  } catch (error) {
    // A failed open deletes no log. The next start removes whatever remains.
    await Promise.allSettled([logs.discard()])
    throw error
  }
  try {
    if (await logs.areRecovered(database)) {
      await logs.discard()
      return database
    }
    await logs.putBack()
    const message =
      'cannot be opened, because LevelDB could not read its write-ahead log. No data was lost; see the file LOG for the cause, and start again'
    throw new StorageError('IO_FAILED', message, { location })
  } catch (error) {
    await closeAfterError(database)
    throw error
  }
}

/** With these options, LevelDB takes its lock, and then always fails with an error that has no code. */
async function checkUnlocked(open: Open, files: FileSystem): Promise<void> {
  await open({ createIfMissing: false, errorIfExists: true }).catch((error: Error) => {
    if ((error.cause as { code?: unknown } | undefined)?.code !== undefined) throw error
  })
  // Undo the rotation, or the next open would overwrite the messages of the run that crashed.
  await files.rename('LOG.old', 'LOG').catch(ignoreMissing)
}

/**
 * LevelDB does not sync its first manifest, so a power failure can leave it unreadable. It replaces that
 * manifest before it accepts a write.
 */
async function isUnfinishedCreation(
  location: string,
  files: FileSystem,
  names: readonly string[],
): Promise<boolean> {
  if (!names.includes('MANIFEST-000001')) return false
  if (names.some((name) => /^snapshot-|\.(?:ldb|sst)$/.test(name))) return false
  for (const number of logNumbers(names)) if (await files.size(logName(number))) return false
  return (await readCurrentManifest(location))?.number === 1
}

async function undoCreation(files: FileSystem, names: readonly string[]): Promise<void> {
  for (const name of [...logNumbers(names).map(logName), 'MANIFEST-000002'])
    await files.remove(name)
  // Without CURRENT, those files would look like the remains of a database.
  await files.sync()
  await files.remove('CURRENT')
}
