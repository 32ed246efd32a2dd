/** The state of a member as an HTTP response: its position in a header, its checksum in a trailer. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { pipeline } from 'node:stream/promises'
import type { StoredSnapshot } from '@coracle/raft-core'
import {
  crc32,
  Reader,
  readSnapshotMeta,
  Writer,
  writeSnapshotMeta,
} from '@coracle/raft-core/codec'

const META = 'x-coracle-snapshot'
const BYTES = 'x-coracle-snapshot-bytes'
const CHECKSUM = 'x-coracle-snapshot-crc32'

/** A transfer keeps files from being removed, so it ends if its connection is idle for this long. */
export const IDLE_TIMEOUT_MS = 60_000

export async function sendState(
  response: ServerResponse,
  { meta, bytes, chunks }: StoredSnapshot,
): Promise<void> {
  const writer = new Writer()
  writeSnapshotMeta(writer, meta)
  const encoded = Buffer.from(writer.finish()).toString('base64')
  response.setTimeout(IDLE_TIMEOUT_MS, () => response.destroy())
  response.writeHead(200, { [META]: encoded, [BYTES]: bytes, trailer: CHECKSUM })
  async function* sealed(): AsyncGenerator<Uint8Array> {
    const checksum = yield* summed(chunks)
    response.addTrailers({ [CHECKSUM]: checksum })
  }
  await pipeline(sealed(), response)
}

/** The chunks fail at their end if they are not those that were sent. */
export function receiveState(response: IncomingMessage): StoredSnapshot {
  const { headers } = response
  async function* verified(): AsyncGenerator<Uint8Array> {
    const checksum = yield* summed(response)
    if (checksum !== response.trailers[CHECKSUM])
      throw new Error('checksum mismatch: the received state is corrupted')
  }
  const meta = readSnapshotMeta(new Reader(Buffer.from(String(headers[META]), 'base64')))
  return { meta, bytes: Number(headers[BYTES]), chunks: verified() }
}

async function* summed(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, string> {
  let checksum = 0
  for await (const chunk of chunks) {
    checksum = crc32(chunk, checksum)
    yield chunk
  }
  return checksum.toString(16)
}
