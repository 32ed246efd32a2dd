/**
 * A place in a table or an index, as text for a URL: a checksum and the key, in base64url. A named walk stores
 * one, so this is a stored format.
 *
 * The checksum tells a cursor that was cut short, or is from another list. It keeps nobody from making one up.
 */
import { createHash } from 'node:crypto'

const CHECKSUM_BYTES = 4

/** `name` is that of the table or index, and `key` is without its space. */
export function formatCursor(name: string, key: string): string {
  const checksum = createHash('sha256').update(`${name}/${key}`).digest()
  const bytes = Buffer.concat([checksum.subarray(0, CHECKSUM_BYTES), Buffer.from(key)])
  return bytes.toString('base64url')
}

/** The key; undefined if `formatCursor` does not make this text for the name. */
export function parseCursor(name: string, text: string): string | undefined {
  const key = Buffer.from(text, 'base64url').toString('utf8', CHECKSUM_BYTES)
  return formatCursor(name, key) === text ? key : undefined
}
