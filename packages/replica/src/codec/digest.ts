import { createHash, type Hash } from 'node:crypto'
import type { Work } from './work.ts'

const SLICE_BYTES = 1 << 20

/** Returns the first 96 bits of the SHA-256 hash, in base64. */
export function digestOf(bytes: Uint8Array | string): string {
  return shorten(createHash('sha256').update(bytes))
}

/** Like `digestOf`, but distinguishes lone surrogates, which UTF-8 cannot represent. */
export function digestOfText(text: string): string {
  return shorten(createHash('sha256').update(text, 'utf16le'))
}

/** Incremental version of `digestOf` for chunked input. */
export function* digestInSlices(chunks: readonly Uint8Array[]): Work<string> {
  const hash = createHash('sha256')
  let bytes = 0
  for (const chunk of chunks) {
    hash.update(chunk)
    bytes += chunk.length
    if (bytes < SLICE_BYTES) continue
    bytes = 0
    yield
  }
  return shorten(hash)
}

function shorten(hash: Hash): string {
  return hash.digest().toString('base64', 0, 12)
}
