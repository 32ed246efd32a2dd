/** Replaces everything in `@coracle/backup` that would complete on the real event loop. */
import { gunzipSync, gzipSync } from 'node:zlib'
import type { Platform } from '@coracle/backup/internal'
import type { Random } from '@coracle/simulator/internal'

export type Store = Awaited<ReturnType<Platform['openLocation']>>['store']
export type Chunks = Parameters<Platform['gzip']>[0]

export function createPlatform(parts: {
  readonly clock: Platform['clock']
  readonly random: Random
  readonly store: Store
  readonly fileBytes: number
}): Platform {
  const { clock, random, store, fileBytes } = parts
  return {
    clock,
    bufferSizes: { fileBytes, batchBytes: fileBytes / 4 },
    openLocation: async () => ({ store, warnings: [] }),
    readKeyFile: async (path) => Buffer.from(Buffer.alloc(32, path).toString('hex')),
    hostname: () => 'host',
    randomHex: (bytes) => drawBytes(random, bytes).toString('hex'),
    async spool(chunks) {
      const bytes = await collect(chunks)
      const read = async (into: Uint8Array, at: number, length: number, position: number) => ({
        bytesRead: bytes.subarray(position, position + length).copy(into, at),
      })
      return { source: { read }, sizeBytes: bytes.length, async [Symbol.asyncDispose]() {} }
    },
    // Level 0 stores the data, so that file sizes do not depend on the version of zlib.
    async *gzip(chunks) {
      yield gzipSync(await collect(chunks), { level: 0 })
    },
    async *gunzip(chunks) {
      yield gunzipSync(await collect(chunks))
    },
  }
}

export function drawBytes(random: Random, length: number): Buffer {
  return Buffer.from(Array.from({ length }, () => random.whole(0, 255)))
}

export async function collect(chunks: Chunks): Promise<Buffer> {
  const parts: Uint8Array[] = []
  for await (const chunk of chunks) parts.push(chunk)
  return Buffer.concat(parts)
}
