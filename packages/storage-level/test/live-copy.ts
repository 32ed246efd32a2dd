import { mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/** Windows cannot read a lock file that is in use. */
const LOCK_FILE = /lock/i

/** Copies the directory of an open storage, as a process crash would leave it. */
export function copyLiveDirectory(from: string, to: string): void {
  while (!tryCopy(from, to)) rmSync(to, { recursive: true, force: true })
}

/** Attempts a copy. Returns false if a background LevelDB compaction made it inconsistent. */
function tryCopy(from: string, to: string): boolean {
  const before = outline(from)
  mkdirSync(to)
  try {
    // `copyFileSync` truncates the new file, which makes ext4 flush it to the disk.
    for (const name of readdirSync(from))
      if (!LOCK_FILE.test(name)) writeFileSync(join(to, name), readFileSync(join(from, name)))
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return false
    throw error
  }
  return outline(from) === before
}

/** Fingerprints a directory by its file names and manifest size. */
function outline(location: string): string {
  return readdirSync(location)
    .map((name) => (name.startsWith('MANIFEST') ? name + sizeOf(join(location, name)) : name))
    .join()
}

function sizeOf(path: string): number {
  return statSync(path, { throwIfNoEntry: false })?.size ?? 0
}
