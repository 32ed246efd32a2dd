import { randomUUID } from 'node:crypto'
import { existsSync } from 'node:fs'
import { open, rm, writeFile } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import type { EtcdDatabaseFile } from '@coracle/etcd-api/internal'
import { retryWhileBusy } from '@coracle/raft-core/internal'
import { readFully } from '@coracle/storage-file/internal'

const CHUNK_BYTES = 1 << 20

/**
 * Writes a stream to a temporary file, to allow random access. The file is created on the same file
 * system as `location`, because the system temporary directory is often in memory. The file is
 * unlinked immediately, so it is not left behind after a crash.
 */
export async function spool(
  chunks: AsyncIterable<Uint8Array>,
  location: string,
): Promise<EtcdDatabaseFile & AsyncDisposable> {
  let directory = resolve(location)
  while (!existsSync(directory) && directory !== dirname(directory)) directory = dirname(directory)
  const path = join(directory, `.spool-${randomUUID()}`)
  const source = await open(path, 'wx+', 0o600)
  try {
    await retryWhileBusy(() => rm(path))
    await writeFile(source, chunks)
    const { size } = await source.stat()
    return { source, sizeBytes: size, [Symbol.asyncDispose]: () => source.close() }
  } catch (error) {
    await source.close()
    throw error
  }
}

export async function* readRange(
  file: EtcdDatabaseFile,
  from = 0,
  to: number = file.sizeBytes,
): AsyncGenerator<Uint8Array> {
  for (let at = from; at < to; at += CHUNK_BYTES)
    yield await readFully(file.source, at, Math.min(CHUNK_BYTES, to - at))
}
