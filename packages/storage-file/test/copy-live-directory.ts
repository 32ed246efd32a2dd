import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/**
 * Takes a point-in-time copy of a directory to simulate a crash. Writes to the original may
 * continue.
 */
export function copyLiveDirectory(from: string, to: string): void {
  while (!copied(from, to)) rmSync(to, { recursive: true, force: true })
}

/** Attempts a copy. Returns false if files were concurrently created, deleted or replaced. */
function copied(from: string, to: string): boolean {
  const before = outline(from)
  mkdirSync(to)
  try {
    // `copyFileSync` truncates the new file, which makes ext4 flush it to the disk.
    for (const name of filesIn(from)) writeFileSync(join(to, name), readFileSync(join(from, name)))
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return false
    throw error
  }
  return outline(from) === before
}

function outline(location: string): string {
  const names = filesIn(location)
  const manifest = names.includes('manifest') ? readFileSync(join(location, 'manifest')) : ''
  return names.join() + manifest.toString('hex')
}

/** Lists all files except the lock socket. */
function filesIn(location: string): readonly string[] {
  return readdirSync(location).filter((name) => !name.startsWith('lock-'))
}
