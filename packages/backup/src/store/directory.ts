/** An archive in a directory. */
import { randomUUID } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { mkdir, readdir, rename, rm, stat, writeFile } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { syncDirectory } from '@coracle/storage-file'
import { BackupError, damaged, describe } from '../base/error.ts'
import { inParallel } from '../base/tasks.ts'
import type { Store, StoredFile } from './store.ts'

/** The folder of the files that are being written. */
const PARTIAL = '.partial'
/** A partial file that has not grown for so long belongs to a runner that was killed. */
const ABANDONED_MS = 3_600_000
const CHUNK_BYTES = 1 << 20

export function directoryStore(path: string): Store {
  const root = resolve(path)
  const fail = (error: unknown): never => {
    if (!(error instanceof Error && 'syscall' in error)) throw error
    throw new BackupError('UNAVAILABLE', `${root}: ${describe(error)}`, { cause: error })
  }
  return {
    address: root,
    list: (after) => listFiles(root, after).catch(fail),
    async *read(name, signal) {
      try {
        yield* createReadStream(join(root, name), { highWaterMark: CHUNK_BYTES, signal })
      } catch (error) {
        if (isMissing(error)) throw damaged(name, 'is missing', error)
        fail(error)
      }
    },
    async write(name, chunks, signal) {
      const [partial, file] = [join(root, PARTIAL, randomUUID()), join(root, name)]
      try {
        await mkdir(dirname(partial), { recursive: true, mode: 0o700 })
        await removeAbandoned(dirname(partial))
        await writeFile(partial, chunks, { mode: 0o600, flush: true, signal })
        const { size } = await stat(partial)
        const isNewFolder = await mkdir(dirname(file), { recursive: true, mode: 0o700 })
        await rename(partial, file)
        await syncDirectory(dirname(file))
        if (isNewFolder) await Promise.all([root, dirname(root)].map((each) => syncDirectory(each)))
        return size
      } catch (error) {
        // If this fails too, a later write removes the file.
        await Promise.allSettled([rm(partial, { force: true })])
        return fail(error)
      }
    },
    remove: (name) => rm(join(root, name), { force: true }).catch(fail),
    [Symbol.dispose]() {},
  }
}

/** Two levels deep, as an archive is. Hidden files belong to a writer, or to the system. */
async function listFiles(root: string, after: string): Promise<readonly StoredFile[]> {
  const names: string[] = []
  for (const entry of (await readdir(root, { withFileTypes: true }).catch(nullIfMissing)) ?? []) {
    if (entry.name.startsWith('.') || entry.name === 'lost+found') continue
    if (!entry.isDirectory()) names.push(entry.name)
    else
      for (const name of await readdir(join(root, entry.name))) names.push(`${entry.name}/${name}`)
  }
  const files: StoredFile[] = []
  await inParallel(
    names.filter((name) => name > after && !name.includes('/.')),
    async (name) => {
      const found = await stat(join(root, name)).catch(nullIfMissing)
      if (found !== null) files.push({ name, bytes: found.size })
    },
  )
  return files
}

async function removeAbandoned(folder: string): Promise<void> {
  for (const name of await readdir(folder)) {
    const found = await stat(join(folder, name)).catch(nullIfMissing)
    if (found !== null && Date.now() - found.mtimeMs > ABANDONED_MS)
      await rm(join(folder, name), { force: true })
  }
}

function isMissing(error: unknown): boolean {
  return (error as NodeJS.ErrnoException).code === 'ENOENT'
}

function nullIfMissing(error: unknown): null {
  if (isMissing(error)) return null
  throw error
}
