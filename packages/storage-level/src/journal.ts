import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { EngineName } from './engine.ts'
import { ignoreMissing } from './errors.ts'
import { startsWrite, fragmentEnd } from './leveldb-log.ts'
import { readManifest } from './manifest.ts'

const MANIFEST = /^MANIFEST-\d+$/
const FIRST_MANIFEST = 'MANIFEST-000001'
const JOURNAL = /^\d+\.log$/

/**
 * Checks the write-ahead log before the engine opens it. Returns a description of any corruption,
 * or null.
 *
 * LevelDB silently skips the rest of a corrupt block, and RocksDB discards the rest of the log, so
 * one flipped bit could lose acknowledged writes. Each write is synced before the next starts, so
 * only the last write can be torn by a power loss. Invalid data followed by another write is
 * therefore corruption.
 */
export async function findCorruption(
  location: string,
  names: readonly string[],
  engine: EngineName,
): Promise<string | null> {
  const current = (await contentOf(join(location, 'CURRENT')))?.toString().trim() ?? ''
  const manifest = MANIFEST.test(current) ? await contentOf(join(location, current)) : undefined
  if (manifest === null) return `${join(location, current)} is missing`
  // If CURRENT is invalid, check every log file and let LevelDB report that error.
  const { oldest, previous, nextFile } = readManifest(manifest ?? new Uint8Array())
  // The log file referenced by the manifest must always exist.
  const needed = logName(oldest)
  if (engine === 'LevelDB' && oldest > 0 && !names.includes(needed))
    return `${join(location, needed)} is missing`
  // Skip logs already flushed to tables. They can reappear after a power loss.
  const journals = logNumbers(names).filter((number) => number >= oldest || number === previous)
  // RocksDB's manifest gives only a range for the log number, and its first manifest is written
  // before any log exists.
  const needsJournal = engine === 'RocksDB' && manifest !== undefined && current !== FIRST_MANIFEST
  if (needsJournal && !journals.some((number) => number < nextFile))
    return `the write-ahead log that ${join(location, current)} refers to is missing`
  return findUnreadable(journals.map((number) => join(location, logName(number))))
}

async function findUnreadable(paths: readonly string[]): Promise<string | null> {
  let suspect: string | null = null
  for (const path of paths) {
    const bytes = (await contentOf(path)) ?? new Uint8Array()
    let at = 0
    while (at < bytes.byteLength) {
      const end = fragmentEnd(bytes, at)
      if (end === null) {
        suspect ??= `${path} at byte ${at}`
        at += 1
      } else {
        if (suspect !== null && startsWrite(bytes, at)) return suspect
        at = end
      }
    }
  }
  return null
}

/**
 * Reads a file, returning null if it is missing. Other errors are thrown, because LevelDB would
 * silently delete a log that it cannot open.
 */
async function contentOf(path: string): Promise<Buffer | null> {
  return readFile(path).catch(ignoreMissing)
}

/** Returns the numbers of the write-ahead logs among the file names, from the oldest to the newest. */
export function logNumbers(names: readonly string[]): number[] {
  const logs = names.filter((name) => JOURNAL.test(name))
  return logs.map((name) => Number.parseInt(name, 10)).sort((a, b) => a - b)
}

export function logName(number: number): string {
  return `${String(number).padStart(6, '0')}.log`
}
