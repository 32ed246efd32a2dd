/** Stored bytes as text. This package writes only UTF-8, but another program may write anything. */
import { isUtf8 } from 'node:buffer'

const decoder = new TextDecoder()

/**
 * What is not UTF-8 comes out with escapes such as `\x80`. That loses no byte, and is never JSON, so a
 * damaged value is refused instead of being read with other characters.
 */
export function toText(bytes: Uint8Array): string {
  if (isUtf8(bytes)) return decoder.decode(bytes)
  return Buffer.from(bytes)
    .toString('latin1')
    .replace(/[\\\x80-\xff]/g, (char) => `\\x${char.charCodeAt(0).toString(16)}`)
}

/** For a key that is UTF-8. Unlike a value, it keeps a byte order mark, by which the server knows it. */
export function toKeyText(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString()
}
