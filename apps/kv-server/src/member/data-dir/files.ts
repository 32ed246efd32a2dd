/** Access to the small files in a data directory. The simulator injects its own implementation. */
import { existsSync, readFileSync } from 'node:fs'
import { readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { isFileOfVolume, retryWhileBusy } from '@coracle/raft-core/internal'
import { replaceFile } from './durable.ts'

export interface Files {
  exists(path: string): boolean
  read(path: string): Uint8Array
  /** Replaces a file atomically and durably. */
  replace(path: string, text: string): Promise<void>
  /** Removes a file if it exists. */
  remove(path: string): Promise<void>
  /** Removes a directory's contents. The directory itself may be a mount point, so it is kept. */
  empty(directory: string): Promise<void>
}

export const localFiles: Files = {
  exists: (path) => existsSync(path),
  read: (path) => readFileSync(path),
  replace: replaceFile,
  remove: (path) => retryWhileBusy(() => rm(path, { force: true })),
  async empty(directory) {
    for (const name of await readFileNames(directory))
      await retryWhileBusy(() => rm(join(directory, name), { recursive: true }))
  },
}

/** Lists a directory, excluding dotfiles and system files such as `lost+found`. */
export async function readFileNames(directory: string): Promise<readonly string[]> {
  return (await readdir(directory)).filter((name) => !isFileOfVolume(name))
}
