import { mkdir, readdir, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import {
  corruptionError,
  foreignFileError,
  isFileOfVolume,
  lostDataError,
} from '@coracle/raft-core'
import { checkLocation } from './arguments.ts'
import { attempt } from './errors.ts'
import { LOCK_FILE, lockDirectory } from './lock.ts'
import { type Content, EMPTY, Manifest, MANIFEST_FILE, readManifest } from './manifest.ts'
import { syncPath } from './sync-directory.ts'

/** Files of the storage; those with a number are in use only if they are in the manifest. */
const OWN_FILE = /^(?:manifest(?:\.new)?|(?:log|snapshot)-\d+)$/

export interface DirectoryOptions {
  readonly fsync: boolean
  /** False: the storage must exist; if it does not, its data was lost. */
  readonly createIfMissing: boolean
}

export interface Directory {
  readonly manifest: Manifest
  readonly lock: AsyncDisposable
}

/**
 * Opens or creates a data directory, locks it and reads its manifest, which is empty if the directory is
 * new. Rejects with a `StorageError`, changing nothing, if the directory contains other files or
 * if earlier data was lost: a node that lost its votes could vote twice (§5.2).
 */
export async function openDirectory(
  location: string,
  { fsync, createIfMissing }: DirectoryOptions,
): Promise<Directory> {
  const names = await attempt(location, () => namesIn(location))
  const foreign = names.find((name) => !OWN_FILE.test(name) && !LOCK_FILE.test(name))
  if (foreign !== undefined) throw foreignFileError(location, foreign)
  if (!createIfMissing && !names.some((name) => OWN_FILE.test(name))) throw lostDataError(location)
  await attempt(location, () => mkdir(location, { recursive: true, mode: 0o700 }))
  const lock = await lockDirectory(location)
  try {
    // Before anything rests on the manifest: a power loss could still bring back the previous one.
    if (fsync) await attempt(location, () => syncPath(location))
    const content = await attempt(location, () => readManifest(location))
    if (content === null) await checkNew(location, { createIfMissing })
    await attempt(location, () => removeLeftovers(location, content ?? EMPTY))
    return { manifest: new Manifest(location, content ?? EMPTY, { fsync }), lock }
  } catch (error) {
    await lock[Symbol.asyncDispose]()
    throw error
  }
}

/** Whether a directory contains files of this storage, even corrupted ones. False if it cannot be read. */
export async function isFileStorage(location: string): Promise<boolean> {
  checkLocation(location)
  const names = await namesIn(location).catch(() => [])
  // A crash during the creation can leave the lock alone.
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
 * If the creation of the directory was interrupted, there is no manifest, and at most the first segment,
 * which has only zeros. Anything else means that the manifest was lost.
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
  if (!createIfMissing) throw lostDataError(location)
}

/** Removes files that are not in the manifest: a crash interrupted their creation or removal. */
async function removeLeftovers(location: string, content: Content): Promise<void> {
  const inUse = new Set([
    MANIFEST_FILE,
    ...content.segments.map(({ file }) => `log-${file}`),
    `snapshot-${content.snapshot?.file ?? 0}`,
  ])
  for (const name of await namesIn(location))
    if (OWN_FILE.test(name) && !inUse.has(name)) await rm(join(location, name))
}
