import * as fs from 'node:fs'
import { mkdir, readdir, stat } from 'node:fs/promises'
import nodePath, { join } from 'node:path'
import { StorageError } from '@coracle/raft-core'
import {
  corruptionError,
  foreignFileError,
  isFileOfVolume,
  lostDataError,
  newerFormatError,
  type Warn,
} from '@coracle/raft-core/internal'
import { fsyncPath } from '@coracle/raft-core/internal/node'
import { CompactionSpace } from './compaction-space.ts'
import { Database } from './database.ts'
import type { Engine, EngineName } from './engine.ts'
import { closeAfterError, ignoreMissing, lockedError } from './errors.ts'
import { type FileSystem, fileSystemAt } from './file-system.ts'
import { findCorruption } from './journal.ts'
import { FORMAT_KEY, FORMAT_VERSION, SHARED_FORMAT_VERSION } from './keys.ts'
import type { DirectoryLock } from './lock.ts'
import { removeTemporaryFiles, SNAPSHOT_FILE, SnapshotFiles } from './snapshot-files.ts'
import { WriteSequence } from './write-sequence.ts'

/** File names used by LevelDB. */
const ENGINE_FILE = /^(?:CURRENT|LOCK|LOG|LOG\.old|MANIFEST-\d+|\d+\.(?:log|ldb|sst|dbtmp))$/
/** Additional file names used by RocksDB. */
const ROCKSDB_FILE = /^(?:rocksdb\.lock|IDENTITY|OPTIONS-\d+(?:\.dbtmp)?|LOG\.old\.\d+|\d+\.blob)$/
/** Log and table files. They are empty or absent if database creation was interrupted. */
const DATA_FILE = /^\d+\.(?:log|ldb|sst)$/
/** Files that are created only after CURRENT. */
const LATER_FILE = /^(?:snapshot-|MANIFEST-(?!0*1$)|\d+\.(?:log|ldb|sst)$)/
/** Exists during the first write, because a crash can tear that write, which would look like lost data. */
const INITIALIZING_FILE = '.initializing'

export interface DirectoryOptions {
  readonly fsync: boolean
  /** If false, a missing or empty directory is reported as data loss. */
  readonly createIfMissing: boolean
  /** The engine that `createEngine` returns. Default LevelDB. */
  readonly engineName?: EngineName
  readonly createEngine: (location: string) => Engine
  /** The size of that engine's memtable, if it is not the default. */
  readonly writeBufferBytes?: number
  /** Whether the directory holds many groups. Default false. */
  readonly isShared?: boolean
  /** Default: the directory itself. */
  readonly fileSystem?: FileSystem
  /** Default: a process warning. */
  readonly warn?: Warn | undefined
}

/**
 * Opens or creates a data directory. Rejects with a {@link StorageError}, leaving the directory
 * unchanged, if it contains unknown files or has lost data. A node that lost its vote could vote
 * twice in a term (§5.2).
 */
export async function openDirectory(
  location: string,
  options: DirectoryOptions,
): Promise<Database> {
  const { createIfMissing, fileSystem = fileSystemAt(location) } = options
  if (createIfMissing)
    await attempt(location, () => mkdir(location, { recursive: true, mode: 0o700 }))
  if ((await attempt(location, () => readdir(location).catch(ignoreMissing))) === null)
    throw lostDataError(location)
  // Lock first, because a directory that is being written can look corrupt.
  const lock = await fileSystem.lock?.(options.warn)
  try {
    return await openLocked(location, options, fileSystem, lock)
  } catch (error) {
    await lock?.release()
    throw error
  }
}

async function openLocked(
  location: string,
  options: DirectoryOptions,
  fileSystem: FileSystem,
  lock: DirectoryLock | undefined,
): Promise<Database> {
  const { fsync, engineName = 'LevelDB', writeBufferBytes, warn } = options
  const check = (): Promise<Inspection> => inspect(location, engineName)
  // Retry once, because the check can race with a process that only the engine's lock reveals.
  const before = await attempt(location, () => check().catch(check))
  if (!options.createIfMissing && !before.hasEngine) throw lostDataError(location)
  const engine = await openEngine(location, options, fileSystem)
  try {
    // The engine may start a compaction, which needs space too.
    await attempt(location, () => removeTemporaryFiles(location, fileSystem, { warn }))
    const names = await attempt(location, () => fileSystem.list())
    const files = SnapshotFiles.of({ location, fileSystem, fsync, warn }, names)
    const space = new CompactionSpace(location, fileSystem, engineName)
    const database = new Database(location, engine, {
      sync: fsync,
      files,
      lock,
      space,
      writeBufferBytes,
      warn,
      bytesOnDisk: fileSystem.totalBytes,
      freeBytes: fileSystem.freeBytes,
    })
    // Sync after opening, or a power loss could resurrect log files that LevelDB just deleted.
    if (fsync) await attempt(location, () => fsyncPath(fs, nodePath, location))
    const wasInterrupted = names.includes(INITIALIZING_FILE)
    const isNew = !(await checkFormat(database, options))
    if (isNew) {
      if ((before.hasData && !wasInterrupted) || !options.createIfMissing)
        throw lostDataError(location, { hasFiles: true })
      await attempt(location, () => initialize(database, fileSystem, options))
    }
    if (isNew || wasInterrupted) await attempt(location, () => fileSystem.remove(INITIALIZING_FILE))
    return database
  } catch (error) {
    await closeAfterError(engine)
    throw error
  }
}

/**
 * Opening the database needs free space, which a temporary snapshot file may occupy. The engines have no
 * error code for a full disk, so any I/O error counts if the disk is nearly full.
 */
async function openEngine(
  location: string,
  { createEngine, warn }: DirectoryOptions,
  fileSystem: FileSystem,
): Promise<Engine> {
  const open = async (): Promise<Engine> => {
    const engine = createEngine(location)
    await attempt(location, () => engine.open())
    return engine
  }
  try {
    return await open()
  } catch (error) {
    const isIoError = error instanceof StorageError && error.code === 'IO_FAILED'
    if (
      !isIoError ||
      !(await attempt(location, () =>
        removeTemporaryFiles(location, fileSystem, { engineError: error, warn }),
      ))
    )
      throw error
    return await open()
  }
}

interface Inspection {
  /** Whether the engine finished initializing the directory. */
  readonly hasEngine: boolean
  /** Whether any log or table file is non-empty. */
  readonly hasData: boolean
}

/**
 * Checks the directory before LevelDB opens it, because LevelDB deletes files that it does not
 * expect.
 */
async function inspect(location: string, engine: EngineName): Promise<Inspection> {
  const names = (await readdir(location)).filter((name) => !isFileOfVolume(name))
  const foreign = names.find(
    (name) => ![ENGINE_FILE, ROCKSDB_FILE, SNAPSHOT_FILE].some((own) => own.test(name)),
  )
  if (foreign !== undefined) throw foreignFileError(location, foreign)
  checkEngine(location, names, engine)
  const paths = names.filter((name) => DATA_FILE.test(name)).map((name) => join(location, name))
  const hasData = (await Promise.all(paths.map(readSize))).some((size) => size > 0)
  const hasEngine = names.includes('CURRENT')
  const corruption =
    !hasEngine && names.some((name) => LATER_FILE.test(name))
      ? 'the file CURRENT is missing'
      : await findCorruption(location, names, engine)
  if (corruption === null) return { hasEngine, hasData }
  throw corruptionError(location, corruption)
}

/**
 * Rejects an engine mismatch. LevelDB cannot read RocksDB files, and RocksDB would irreversibly
 * convert a LevelDB database.
 */
function checkEngine(location: string, names: readonly string[], engine: EngineName): void {
  const found = names.some((name) => ROCKSDB_FILE.test(name)) ? 'RocksDB' : 'LevelDB'
  if (names.length === 0 || found === engine) return
  throw new StorageError(
    'NOT_A_STORAGE',
    `contains a ${found} database, and was not changed; open it ` +
      `${found === 'RocksDB' ? 'with' : 'without'} the rocksdb option of levelStorage, or ` +
      `migrate it to ${engine} with copyStorage`,
    { location },
  )
}

async function readSize(path: string): Promise<number> {
  return (await stat(path).catch(ignoreMissing))?.size ?? 0
}

/** Returns false if the database is empty. */
async function checkFormat(
  database: Database,
  { isShared = false }: DirectoryOptions,
): Promise<boolean> {
  const { location } = database
  const version = await database.read(FORMAT_KEY, (reader) => reader.u32())
  const supported = isShared ? SHARED_FORMAT_VERSION : FORMAT_VERSION
  if (version === supported) return true
  if (version === FORMAT_VERSION || version === SHARED_FORMAT_VERSION) {
    const [content, opener] = isShared
      ? ['one node', 'levelStorage']
      : ['many groups', 'sharedLevelStorage']
    const message = `contains the data of ${content}; open it with ${opener}`
    throw new StorageError('NOT_A_STORAGE', message, { location })
  }
  if (version !== undefined) throw newerFormatError(location, { found: version, supported })
  const all = { gte: new Uint8Array(), lt: Uint8Array.of(0xff, 0xff) }
  if ((await database.keys(all, { limit: 1 })).length > 0)
    throw new StorageError('NOT_A_STORAGE', "contains another application's database", {
      location,
    })
  return false
}

async function initialize(
  database: Database,
  fileSystem: FileSystem,
  { fsync, isShared }: DirectoryOptions,
): Promise<void> {
  await (await fileSystem.create(INITIALIZING_FILE)).close()
  if (fsync) await fileSystem.sync()
  await database.write((batch) => {
    batch.put(FORMAT_KEY, (writer) => writer.u32(isShared ? SHARED_FORMAT_VERSION : FORMAT_VERSION))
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
  if (code === 'LEVEL_LOCKED') return lockedError(location, cause)
  if (code === 'LEVEL_CORRUPTION') return corruptionError(location, (cause as Error).message, cause)
  return new StorageError('IO_FAILED', `cannot be opened: ${String(cause)}`, { location, cause })
}
