/**
 * Streams a snapshot over HTTP. The Raft index and term are sent in a header, and the checksum in a
 * trailer.
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { pipeline } from 'node:stream/promises'
import { StorageError, type StoredSnapshot } from '@coracle/raft-core'
import { crc32 } from '@coracle/raft-core/codec'
import { Reader, readSnapshotMeta, Writer, writeSnapshotMeta } from '@coracle/raft-core/internal'

const META = 'x-coracle-snapshot'
const BYTES = 'x-coracle-snapshot-bytes'
const CHECKSUM = 'x-coracle-snapshot-crc32'
/**
 * The HTTP trailer that reports a storage error on the sender. It is sent instead of the checksum
 * trailer.
 */
const ERROR_TRAILER = 'x-coracle-snapshot-damage'

/**
 * The idle timeout for snapshot transfers. Without it, a stalled transfer would prevent old store
 * files from being deleted.
 */
export const IDLE_TIMEOUT_MS = 60_000

export async function sendState(
  response: ServerResponse,
  { meta, bytes, chunks }: StoredSnapshot,
): Promise<void> {
  const writer = new Writer()
  writeSnapshotMeta(writer, meta)
  const encoded = Buffer.from(writer.finish()).toString('base64')
  response.setTimeout(IDLE_TIMEOUT_MS, () => response.destroy())
  response.writeHead(200, {
    [META]: encoded,
    [BYTES]: bytes,
    trailer: `${CHECKSUM}, ${ERROR_TRAILER}`,
  })
  async function* withTrailer(): AsyncGenerator<Uint8Array> {
    try {
      response.addTrailers({ [CHECKSUM]: yield* summed(chunks) })
    } catch (error) {
      if (!(error instanceof StorageError)) throw error
      response.addTrailers({ [ERROR_TRAILER]: encodeURIComponent(error.message) })
    }
  }
  await pipeline(withTrailer(), response)
}

/**
 * Reads a snapshot from an HTTP response. If the checksum does not match, the stream throws at the
 * end.
 */
export function receiveState(response: IncomingMessage, source: string): StoredSnapshot {
  const { headers } = response
  async function* verified(): AsyncGenerator<Uint8Array> {
    const checksum = yield* summed(streamBody(response, source))
    const damage = response.trailers[ERROR_TRAILER]
    if (damage !== undefined)
      throw new Error(
        `the source ${source} is also corrupted, so copy from another member: its ${decodeURIComponent(damage)}`,
      )
    if (checksum !== response.trailers[CHECKSUM])
      throw new Error('checksum mismatch: the received state is corrupted')
  }
  const meta = readSnapshotMeta(new Reader(Buffer.from(String(headers[META]), 'base64')))
  return { meta, bytes: Number(headers[BYTES]), chunks: verified() }
}

async function* streamBody(response: IncomingMessage, source: string): AsyncGenerator<Uint8Array> {
  try {
    yield* response
  } catch (cause) {
    throw new Error(
      `the source ${source} aborted the transfer; if its log shows that it is also corrupted, copy from another member`,
      { cause },
    )
  }
}

async function* summed(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, string> {
  let checksum = 0
  for await (const chunk of chunks) {
    checksum = crc32(chunk, checksum)
    yield chunk
  }
  return checksum.toString(16)
}
