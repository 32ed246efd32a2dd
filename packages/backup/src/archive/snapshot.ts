/** An etcd snapshot spooled to an unlinked temporary file. */
import { readEtcdDatabase, SNAPSHOT_DIGEST_BYTES } from '@coracle/etcd-api/internal'
import type { KvContents } from '@coracle/kv-state-machine'
import { readRange } from '../base/spool.ts'
import { type Platform, systemPlatform } from './platform.ts'

export interface Snapshot extends AsyncDisposable {
  readonly contents: KvContents
  readonly sizeBytes: number
  read(): AsyncIterable<Uint8Array>
}

export async function spoolSnapshot(
  chunks: AsyncIterable<Uint8Array>,
  scratch: string,
  { spool }: Platform = systemPlatform,
): Promise<Snapshot> {
  const file = await spool(chunks, scratch)
  try {
    const sizeBytes = file.sizeBytes - SNAPSHOT_DIGEST_BYTES
    return {
      contents: await readEtcdDatabase({ source: file.source, sizeBytes }),
      sizeBytes,
      read: () => readRange(file),
      [Symbol.asyncDispose]: file[Symbol.asyncDispose],
    }
  } catch (error) {
    await file[Symbol.asyncDispose]()
    throw error
  }
}
