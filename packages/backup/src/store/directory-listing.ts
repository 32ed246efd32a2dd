/**
 * Lists the files in an archive directory and its immediate subdirectories, using bounded memory.
 */
import type { Dirent } from 'node:fs'
import { opendir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { isFileOfVolume } from '@coracle/raft-core/internal'
import { sortNames } from './sort-names.ts'
import type { ListOptions, StoredFile } from './store.ts'

const CONCURRENT_STATS = 32

export async function* listFiles(
  { root, scratch }: Readonly<Record<'root' | 'scratch', string>>,
  options: ListOptions,
  signal: AbortSignal,
): AsyncGenerator<StoredFile> {
  const list = (after = options.after ?? ''): AsyncIterable<string> =>
    listNames(root, { ...options, after }, signal)
  const names: string[] = []
  for await (const name of options.unordered ? list() : sortNames(list, scratch)) {
    signal.throwIfAborted()
    if (names.push(name) === CONCURRENT_STATS) yield* await statFiles(root, names.splice(0))
  }
  yield* await statFiles(root, names)
}

export async function* listTopLevel(root: string, signal: AbortSignal): AsyncGenerator<string> {
  for await (const entry of await openEntries(root)) {
    signal.throwIfAborted()
    if (!isHidden(entry)) yield entry.isDirectory() ? `${entry.name}/` : entry.name
  }
}

async function* listNames(
  root: string,
  { prefix = '', after = '', suffix = '' }: ListOptions,
  signal: AbortSignal,
): AsyncGenerator<string> {
  const matches = (name: string): boolean =>
    name.endsWith(suffix) && name > after && name.startsWith(prefix)
  const mayContainMatch = (directory: string): boolean =>
    (directory.startsWith(prefix) || prefix.startsWith(directory)) &&
    (directory > after || after.startsWith(directory))
  for await (const top of listTopLevel(root, signal)) {
    if (!top.endsWith('/')) {
      if (matches(top)) yield top
    } else if (mayContainMatch(top))
      for await (const entry of await openEntries(join(root, top))) {
        signal.throwIfAborted()
        const name = top + entry.name
        if (!isHidden(entry) && matches(name)) yield name
      }
  }
}

/** Returns the size of each file. Files that no longer exist are skipped. */
async function statFiles(root: string, names: readonly string[]): Promise<readonly StoredFile[]> {
  const files = names.map(async (name) => {
    const found = await stat(join(root, name)).catch(nullIfMissing)
    return found === null ? [] : [{ name, bytes: found.size }]
  })
  return (await Promise.all(files)).flat()
}

async function openEntries(path: string): Promise<AsyncIterable<Dirent> | readonly Dirent[]> {
  return (await opendir(path, { bufferSize: 256 }).catch(nullIfMissing)) ?? []
}

/** Whether to omit the entry from listings. Dotfiles hold temporary data or metadata. */
function isHidden({ name }: Dirent): boolean {
  return isFileOfVolume(name)
}

export function isMissing(error: unknown): boolean {
  return (error as NodeJS.ErrnoException).code === 'ENOENT'
}

export function nullIfMissing(error: unknown): null {
  if (isMissing(error)) return null
  throw error
}
