import { randomUUID } from 'node:crypto'
import { accessSync } from 'node:fs'
import { readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { StorageError } from '@coracle/raft-core'

/** Names an empty file that exists while a process has the database open. The next process deletes it. */
export const OWNER_PREFIX = '.owner-'

/** Detects that a process which sees neither lock, such as one in another container, has opened LevelDB. */
export class Ownership {
  readonly manifestPath: string
  readonly #location: string
  readonly #ownerPath: string

  private constructor(location: string, manifest: string) {
    this.manifestPath = join(location, manifest)
    this.#location = location
    this.#ownerPath = join(location, OWNER_PREFIX + randomUUID())
  }

  /** Call this after LevelDB has opened the directory. */
  static async acquire(location: string): Promise<Ownership> {
    const manifest = (await readFile(join(location, 'CURRENT'), 'utf8')).trim()
    const ownership = new Ownership(location, manifest)
    await writeFile(ownership.#ownerPath, '')
    return ownership
  }

  /** Earlier releases and other programs leave the owner file, but LevelDB replaces the manifest. */
  check(): void {
    if (!isMissing(this.#ownerPath) && !isMissing(this.manifestPath)) return
    const message =
      'was moved, deleted or opened by another process while it was in use, so the latest writes may be lost; unless it was only moved, replace this member'
    throw new StorageError('IO_FAILED', message, { location: this.#location })
  }

  release(): Promise<void> {
    return rm(this.#ownerPath, { force: true })
  }
}

/** Another error, such as a denied permission, is no evidence of a lost write. */
function isMissing(path: string): boolean {
  try {
    accessSync(path)
    return false
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ENOENT'
  }
}
