import { mkdir, readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import {
  corruptionError,
  foreignFileError,
  isFileOfVolume,
  lostDataError,
  newerFormatError,
  StorageError,
} from '@coracle/raft-core'
import { Database, type Engine } from './database.ts'
import { findCorruption, ignoreMissing } from './journal.ts'
import { FORMAT_KEY, FORMAT_VERSION } from './keys.ts'
import { WriteSequence } from './write-sequence.ts'
import { syncPath } from './sync-directory.ts'

/** The names of LevelDB's files. */
const ENGINE_FILE = /^(?:CURRENT|LOCK|LOG|LOG\.old|MANIFEST-\d+|\d+\.(?:log|ldb|sst|dbtmp))$/
/**
 * Files with data. They are empty or missing if a crash interrupted the creation of the directory.
 */
const DATA_FILE = /^\d+\.(?:log|ldb|sst)$/
/** Files that LevelDB creates only after CURRENT. */
const LATER_FILE = /^(?:MANIFEST-(?!0*1$)|\d+\.(?:log|ldb|sst)$)/

export interface DirectoryOptions {
  readonly fsync: boolean
  /** False: the storage must exist; if it does not, its data was lost. */
  readonly createIfMissing: boolean
  readonly createEngine: (location: string) => Engine
}

/**
 * Opens or creates a data directory. Rejects with a {@link StorageError}, changing nothing, if the
 * directory contains other files or if earlier data was lost: a node that lost its votes
 * could vote twice (§5.2).
 */
export async function openDirectory(
  location: string,
  options: DirectoryOptions,
): Promise<Database> {
  // Another process may be opening the directory and changing it, so only a repeated failure is
  // corruption.
  const before = await attempt(location, () => inspect(location).catch(() => inspect(location)))
  if (!options.createIfMissing && !before.hasEngine) throw lostDataError(location)
  await attempt(location, () => mkdir(location, { recursive: true, mode: 0o700 }))
  const engine = options.createEngine(location)
  await attempt(location, () => engine.open())
  const database = new Database(location, engine, { sync: options.fsync })
  try {
    // After LevelDB has opened it: otherwise a power loss could restore deleted log files.
    if (options.fsync) await attempt(location, () => syncPath(location))
    await checkFormat(database, before, options)
    return database
  } catch (error) {
    await database.close()
    throw error
  }
}

interface Inspection {
  /** LevelDB has created the directory completely. */
  readonly hasEngine: boolean
  /** There are files with data, although perhaps unreadable. */
  readonly hasData: boolean
}

/**
 * Checks the directory before LevelDB opens it, because LevelDB deletes files that it does not
 * expect.
 */
async function inspect(location: string): Promise<Inspection> {
  const found = (await readdir(location).catch(ignoreMissing)) ?? []
  const names = found.filter((name) => !isFileOfVolume(name))
  const foreign = names.find((name) => !ENGINE_FILE.test(name))
  if (foreign !== undefined) throw foreignFileError(location, foreign)
  const paths = names.filter((name) => DATA_FILE.test(name)).map((name) => join(location, name))
  const hasData = (await Promise.all(paths.map(readSize))).some((size) => size > 0)
  const hasEngine = names.includes('CURRENT')
  const corruption =
    !hasEngine && names.some((name) => LATER_FILE.test(name))
      ? 'the file CURRENT is missing'
      : await findCorruption(location, names)
  if (corruption === null) return { hasEngine, hasData }
  throw corruptionError(location, corruption)
}

async function readSize(path: string): Promise<number> {
  return (await stat(path).catch(ignoreMissing))?.size ?? 0
}

async function checkFormat(
  database: Database,
  before: Inspection,
  { createIfMissing }: DirectoryOptions,
): Promise<void> {
  const { location } = database
  const version = await database.read(FORMAT_KEY, (reader) => reader.u32())
  if (version === FORMAT_VERSION) return
  if (version !== undefined)
    throw newerFormatError(location, { found: version, supported: FORMAT_VERSION })
  const all = { gte: new Uint8Array(), lt: Uint8Array.of(0xff, 0xff) }
  if ((await database.keys(all, { limit: 1 })).length > 0)
    throw new StorageError('NOT_A_STORAGE', 'contains a LevelDB database of another program', {
      location,
    })
  if (before.hasData || !createIfMissing) throw lostDataError(location)
  await database.write((batch) => {
    batch.put(FORMAT_KEY, (writer) => writer.u32(FORMAT_VERSION))
    WriteSequence.create(batch)
  })
}

async function attempt<Result>(location: string, work: () => Promise<Result>): Promise<Result> {
  try {
    return await work()
  } catch (error) {
    throw error instanceof StorageError ? error : openingFailed(location, error)
  }
}

function openingFailed(location: string, error: unknown): StorageError {
  const cause = (error as Error).cause ?? error
  const { code } = cause as { code?: unknown }
  if (code === 'LEVEL_LOCKED')
    return new StorageError(
      'LOCKED',
      'is in use by another process; stop that process or use another directory',
      { location, cause },
    )
  if (code === 'LEVEL_CORRUPTION') return corruptionError(location, (cause as Error).message, cause)
  return new StorageError('IO_FAILED', `cannot be opened: ${String(cause)}`, { location, cause })
}
