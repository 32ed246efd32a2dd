import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { EngineName } from './engine.ts'
import { startsWrite, nextFragment, fragmentEnd } from './leveldb-log.ts'
import { readManifest } from './manifest.ts'

const MANIFEST = /^MANIFEST-\d+$/
const FIRST_MANIFEST = 'MANIFEST-000001'
const JOURNAL = /^\d+\.log$/

/**
 * Checks LevelDB's write-ahead log files for corruption before LevelDB reads them. Returns a
 * description of the corruption, or null.
 *
 * LevelDB silently skips unreadable data and the rest of its block, so a single flipped bit would
 * undo acknowledged writes. A power loss also leaves unreadable data (a torn write), but only in
 * the last write, because every write is synced before the next one starts. So unreadable data
 * before the start of another write is corruption. RocksDB has the same log format, and silently
 * discards everything after unreadable data.
 */
export async function findCorruption(
  location: string,
  names: readonly string[],
  engine: EngineName,
): Promise<string | null> {
  const current = (await contentOf(join(location, 'CURRENT')))?.toString().trim() ?? ''
  const manifest = MANIFEST.test(current) ? await contentOf(join(location, current)) : undefined
  if (manifest === null) return `${join(location, current)} is missing`
  // Without a manifest check all files: LevelDB then reports the error in CURRENT.
  const { oldest, previous, nextFile } = readManifest(manifest ?? new Uint8Array())
  // A log file exists before the manifest names it, and until the manifest names a newer one.
  const needed = `${String(oldest).padStart(6, '0')}.log`
  if (engine === 'LevelDB' && oldest > 0 && !names.includes(needed))
    return `${join(location, needed)} is missing`
  const journals = names
    .filter((name) => JOURNAL.test(name))
    .map((name) => ({ path: join(location, name), number: Number.parseInt(name, 10) }))
    // The data of older files is in tables. A power loss may have undone their deletion.
    .filter(({ number }) => number >= oldest || number === previous)
    // By number, not by name: 1000000.log is newer than 999999.log.
    .sort((a, b) => a.number - b.number)
  // RocksDB's manifest only bounds the number of that file. Its first manifest precedes any log file.
  const needsJournal = engine === 'RocksDB' && manifest !== undefined && current !== FIRST_MANIFEST
  if (needsJournal && !journals.some(({ number }) => number < nextFile))
    return `the write-ahead log that ${join(location, current)} refers to is missing`
  return findUnreadable(journals.map(({ path }) => path))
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
        at = nextFragment(bytes, at + 1)
      } else {
        if (suspect !== null && startsWrite(bytes, at)) return suspect
        at = end
      }
    }
  }
  return null
}

/**
 * Null if the file does not exist. LevelDB ignores a log file that it cannot open, and deletes it.
 */
async function contentOf(path: string): Promise<Buffer | null> {
  return readFile(path).catch(ignoreMissing)
}

export function ignoreMissing(error: unknown): null {
  if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null
  throw error
}
