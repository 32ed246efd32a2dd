/**
 * Replaces LevelDB, the file system and `FinalizationRegistry` for storage-level in the
 * simulator's bundles (see plugin.ts). To `node:fs`, every directory appears empty.
 */
import type { Engine } from './engine.ts'
import type { FileSystem } from './files.ts'

/** The engine and the files that the next start opens, by directory. */
export const directories: Map<string, { engine: Engine; files: FileSystem }> = new Map()

export function LevelDbEngine(location: string): Engine {
  return directories.get(location)?.engine ?? unsupported()
}

export function fileSystemAt(location: string): FileSystem {
  return directories.get(location)?.files ?? unsupported()
}

/** Garbage collection is not deterministic, so no callback ever runs. */
export class FinalizationRegistry {
  register(): void {}
}

export async function readdir(): Promise<string[]> {
  return []
}

export const promises = { realpath: async (path: string): Promise<string> => path }

export async function mkdir(): Promise<void> {}

async function missing(): Promise<never> {
  throw Object.assign(new Error('no such file'), { code: 'ENOENT' })
}

function callBack(...args: unknown[]): void {
  const callback = args.at(-1) as (error: null) => void
  callback(null)
}

function unsupported(): never {
  throw new Error('a simulation must not open a real database')
}

export { missing as readFile, missing as stat }
export { callBack as open, callBack as fsync, callBack as close }
export { unsupported as rename, unsupported as writeFile }
