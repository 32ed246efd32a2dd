import { randomUUID } from 'node:crypto'
import { existsSync } from 'node:fs'
import { open, rm, writeFile } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import type { EtcdDatabaseFile } from '@coracle/etcd-api'

/**
 * Copies a stream to the disk of `location`, since a database is not read in order. The directory for
 * temporary files is often in memory. The file has no name, so not even a kill leaves it behind.
 */
export async function spool(
  chunks: AsyncIterable<Uint8Array>,
  location: string,
): Promise<EtcdDatabaseFile & AsyncDisposable> {
  let directory = resolve(location)
  while (!existsSync(directory) && directory !== dirname(directory)) directory = dirname(directory)
  const path = join(directory, `.restoring-${randomUUID()}`)
  const source = await open(path, 'wx+', 0o600)
  try {
    await rm(path)
    await writeFile(source, chunks)
    const { size } = await source.stat()
    return { source, sizeBytes: size, [Symbol.asyncDispose]: () => source.close() }
  } catch (error) {
    await source.close()
    throw error
  }
}
