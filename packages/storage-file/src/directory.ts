import { mkdir, readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import {
  corruptionError,
  foreignFileError,
  isFileOfVolume,
  lostDataError,
} from '@coracle/raft-core/internal'
import { checkLocation } from './arguments.ts'
import { attempt, type OnError } from './errors.ts'
import { removeUnused } from './files.ts'
import { LOCK_FILE, lockDirectory } from './lock.ts'
import { type Content, EMPTY, Manifest, MANIFEST_FILE, readManifest } from './manifest.ts'
import { syncPath } from './sync-directory.ts'

/** File names owned by this storage. Numbered files are live only if the manifest lists them. */
const OWN_FILE = /^(?:manifest(?:\.new)?|(?:log|snapshot)-\d+)$/

export interface DirectoryOptions {
  readonly fsync: boolean
  /** If false, a missing or empty directory is reported as data loss. */
  readonly createIfMissing: boolean
}

export interface Directory {
  readonly manifest: Manifest
  readonly lock: AsyncDisposable
}

/**
 * Opens or creates a data directory, locks it and reads its manifest. Rejects with a
 * `StorageError`, leaving the directory unchanged, if it contains unknown files or has lost data. A
 * node that lost its vote could vote twice in a term (§5.2).
 */
export async function openDirectory(
  location: string,
  { fsync, createIfMissing }: DirectoryOptions,
  onError: OnError,
): Promise<Directory> {
  const names = await attempt(location, () => namesIn(location))
  const foreign = names.find((name) => !OWN_FILE.test(name) && !LOCK_FILE.test(name))
  if (foreign !== undefined) throw foreignFileError(location, foreign)
  if (!createIfMissing && !names.some((name) => OWN_FILE.test(name))) throw lostDataError(location)
  await attempt(location, () => mkdir(location, { recursive: true, mode: 0o700 }))
  const lock = await lockDirectory(location)
  try {
    // Sync before relying on the manifest, or a power loss could roll it back.
    if (fsync) await attempt(location, () => syncPath(location))
    const content = await attempt(location, () => readManifest(location))
    if (content === null) await checkNew(location, { createIfMissing })
    await attempt(location, () => removeLeftovers(location, content ?? EMPTY, onError))
    return { manifest: new Manifest(location, content ?? EMPTY, { fsync }), lock }
  } catch (error) {
    await lock[Symbol.asyncDispose]()
    throw error
  }
}

/**
 * Returns whether a directory contains `fileStorage` files, even corrupt ones. Returns false if it
 * is unreadable.
 */
export async function isFileStorage(location: string): Promise<boolean> {
  checkLocation(location)
  const names = await namesIn(location).catch(() => [])
  // A crash during creation can leave only the lock file.
  return names.some((name) => OWN_FILE.test(name) || LOCK_FILE.test(name))
}

async function namesIn(location: string): Promise<readonly string[]> {
  const names = await readdir(location).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return []
    throw error
  })
  return names.filter((name) => !isFileOfVolume(name))
}

/**
 * Verifies that a directory without a manifest is new. Interrupted creation leaves at most a
 * zero-filled first segment, so any other data means that the manifest was lost.
 */
async function checkNew(
  location: string,
  { createIfMissing }: { readonly createIfMissing: boolean },
): Promise<void> {
  const names = await attempt(location, () => namesIn(location))
  for (const name of names) {
    if (!/^(?:log|snapshot)-/.test(name)) continue
    const isEmpty = name === 'log-1' && !(await readFile(join(location, name))).some(Boolean)
    if (!isEmpty) throw corruptionError(location, `the file ${MANIFEST_FILE} is missing`)
  }
  if (!createIfMissing) throw lostDataError(location, { hasFiles: true })
}

/** Deletes orphaned files that a crash left outside the manifest. */
async function removeLeftovers(
  location: string,
  content: Content,
  onError: OnError,
): Promise<void> {
  const inUse = new Set([
    MANIFEST_FILE,
    ...content.segments.map(({ file }) => `log-${file}`),
    `snapshot-${content.snapshot?.file ?? 0}`,
  ])
  for (const name of await namesIn(location))
    if (OWN_FILE.test(name) && !inUse.has(name)) await removeUnused(location, name, onError)
}
