/** Normalises backup input, which may be arbitrarily chunked and gzip-compressed. */
import { ReadStream } from 'node:fs'
import { pipeline } from 'node:stream'
import { createGunzip } from 'node:zlib'
import { checkBytes, wrongType } from '@coracle/raft-core/checks'
import { findPacking, HEAD_BYTES } from './backup-kinds.ts'

/** The bytes of a backup, such as `createReadStream(path)`. They may be compressed with gzip. */
export type BackupSource = Uint8Array | AsyncIterable<Uint8Array> | Iterable<Uint8Array>

/**
 * Maximum number of nested gzip layers. More than one is allowed because backup jobs sometimes
 * compress a file twice. The limit guards against a crafted file that decompresses to itself.
 */
const MAX_LAYERS = 3

/**
 * Returns the decompressed chunks of a backup. The first chunk is long enough to detect the format.
 * Disposing the result closes the source.
 *
 * Reading starts immediately, so that the source stream cannot emit an unhandled `error` event.
 */
export async function unpackBackup(
  source: BackupSource,
): Promise<AsyncIterable<Uint8Array> & AsyncDisposable> {
  const chunks = toChunks(source)
  const close = async (): Promise<void> => {
    await chunks.return(undefined)
  }
  try {
    let [head, all] = await peek(chunks)
    for (let layer = 0; layer < MAX_LAYERS && findPacking(head) === 'gzip'; layer++)
      [head, all] = await peek(gunzip(all))
    const packing = findPacking(head)
    if (packing !== undefined)
      throw new RangeError(`the backup is packed with ${packing}: unpack it first`)
    return { [Symbol.asyncIterator]: () => all, [Symbol.asyncDispose]: close }
  } catch (error) {
    await close()
    throw error
  }
}

/**
 * Closes the file stream of a call that was rejected. An unread stream would keep its file open, or
 * crash the process if the file is missing. Other streams stay open, because the caller may still
 * need them, for example to answer an HTTP request.
 */
export function closeFileStream(source: BackupSource): void {
  // The call already rejects with its own error.
  if (source instanceof ReadStream) source.on('error', () => {}).destroy()
}

async function* toChunks(source: BackupSource): AsyncGenerator<Uint8Array> {
  const isIterable = Symbol.asyncIterator in Object(source) || Symbol.iterator in Object(source)
  if (!isIterable || typeof source === 'string')
    throw wrongType('backup', 'bytes or a stream of them, such as createReadStream(path)', source)
  for await (const chunk of ArrayBuffer.isView(source) ? [source] : source) {
    checkBytes('a chunk of the backup', chunk)
    yield chunk
  }
}

/** Peeks at the first bytes of a stream. Returns those bytes and the complete stream. */
async function peek(
  chunks: AsyncGenerator<Uint8Array>,
): Promise<[head: Uint8Array, all: AsyncGenerator<Uint8Array>]> {
  let head: Uint8Array = new Uint8Array(0)
  while (head.length < HEAD_BYTES) {
    const next = await chunks.next()
    if (next.done === true) break
    // Avoid copying the first chunk, which may be the entire backup.
    const isEnough = head.length === 0 && next.value.length >= HEAD_BYTES
    head = isEnough ? next.value : Buffer.concat([head, next.value])
  }
  async function* all(): AsyncGenerator<Uint8Array> {
    yield head
    yield* chunks
  }
  return [head, all()]
}

async function* gunzip(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  try {
    // `pipeline` propagates errors to the last stream, so the callback can ignore them.
    yield* pipeline(chunks, createGunzip(), () => {})
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException
    if (!String(code).startsWith('Z_')) throw cause
    throw new RangeError(`the backup is corrupt: gzip reports ${message}`, { cause })
  }
}
