/**
 * Decodes stored bytes. This package writes only UTF-8, but external tools may write arbitrary
 * data.
 */
import { isUtf8 } from 'node:buffer'

const decoder = new TextDecoder()

/**
 * Decodes bytes as UTF-8. If they are not valid UTF-8, non-ASCII bytes are escaped, as in `\x80`.
 * JSON does not allow this escape, so a corrupt value causes a parse error instead of being
 * silently altered.
 */
export function toText(bytes: Uint8Array): string {
  if (isUtf8(bytes)) return decoder.decode(bytes)
  return Buffer.from(bytes)
    .toString('latin1')
    .replace(/[\\\x80-\xff]/g, (char) => `\\x${char.charCodeAt(0).toString(16)}`)
}

/** Decodes a UTF-8 key. Preserves a byte order mark, because it is part of the key. */
export function toKeyText(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString()
}
