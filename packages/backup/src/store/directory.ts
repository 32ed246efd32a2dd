/** Archive store backed by a directory. */
import { randomUUID } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { mkdir, readdir, rename, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { emitWarning, retryWhileBusy } from '@coracle/raft-core/internal'
import { syncDirectory } from '@coracle/storage-file'
import { BackupError, damaged, describe } from '../base/error.ts'
import { isMissing, listFiles, listTopLevel, nullIfMissing } from './directory-listing.ts'
import type { Store } from './store.ts'

/** Files are written to this subdirectory first, and moved into place when complete. */
const PARTIAL = '.partial'
/** Temporary files older than this are assumed to be left over from a crash, and are deleted. */
const ABANDONED_MS = 3_600_000
const CHUNK_BYTES = 1 << 20

/**
 * Creates a store for a directory. `scratch` is a temporary directory, used to sort listings that
 * are too large for memory.
 */
export function directoryStore(path: string, scratch: string = tmpdir()): Store {
  const root = resolve(path)
  /** This store's temporary files. They can look old if the file system's clock differs. */
  const writing = new Set<string>()
  const fail = (error: unknown): never => {
    if (!(error instanceof Error && 'syscall' in error)) throw error
    throw new BackupError('UNAVAILABLE', `${root}: ${describe(error)}`, { cause: error })
  }
  async function* translateErrors<Item>(items: AsyncIterable<Item>): AsyncGenerator<Item> {
    try {
      yield* items
    } catch (error) {
      fail(error)
    }
  }
  return {
    address: root,
    list: (options, signal) => translateErrors(listFiles({ root, scratch }, options, signal)),
    listTopLevel: (signal) => translateErrors(listTopLevel(root, signal)),
    async *read(name, signal) {
      // Node never closes the file of a stream whose signal has already aborted.
      signal.throwIfAborted()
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
        writing.add(partial)
        await removeAbandoned(dirname(partial), writing).catch((error: Error) =>
          emitWarning(error.message, 'CLEANUP_FAILED'),
        )
        await writeFile(partial, chunks, { mode: 0o600, flush: true, signal })
        const { size } = await stat(partial)
        const isNewDirectory = await mkdir(dirname(file), { recursive: true, mode: 0o700 })
        await retryWhileBusy(() => rename(partial, file))
        await syncDirectory(dirname(file))
        if (isNewDirectory)
          await Promise.all([root, dirname(root)].map((each) => syncDirectory(each)))
        return size
      } catch (error) {
        // Try to delete the temporary file. If that fails, a later write will clean it up.
        await Promise.allSettled([retryWhileBusy(() => rm(partial, { force: true }))])
        return fail(error)
      } finally {
        writing.delete(partial)
      }
    },
    remove: (name) => retryWhileBusy(() => rm(join(root, name), { force: true })).catch(fail),
    [Symbol.dispose]() {},
  }
}

async function removeAbandoned(directory: string, writing: ReadonlySet<string>): Promise<void> {
  for (const name of await readdir(directory)) {
    if (writing.has(join(directory, name))) continue
    const found = await stat(join(directory, name)).catch(nullIfMissing)
    if (found !== null && Date.now() - found.mtimeMs > ABANDONED_MS)
      await retryWhileBusy(() => rm(join(directory, name), { force: true }))
  }
}
