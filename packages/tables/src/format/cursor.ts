/**
 * Encodes pagination cursors. A cursor is a checksum followed by a key, in base64url. The format
 * must remain stable, because cursors are stored in scan checkpoints.
 *
 * The checksum detects truncated cursors and cursors from another table or index. It does not
 * prevent forgery.
 */
import { createHash } from 'node:crypto'

const CHECKSUM_BYTES = 4

/**
 * Encodes a cursor for the table or index `name`. `key` is relative to the key prefix of that table
 * or index.
 */
export function formatCursor(name: string, key: string): string {
  const checksum = createHash('sha256').update(`${name}/${key}`).digest()
  const bytes = Buffer.concat([checksum.subarray(0, CHECKSUM_BYTES), Buffer.from(key)])
  return bytes.toString('base64url')
}

/**
 * Decodes a cursor and returns its key. Returns undefined if the cursor is malformed or belongs to
 * another table or index.
 */
export function parseCursor(name: string, text: string): string | undefined {
  const key = Buffer.from(text, 'base64url').toString('utf8', CHECKSUM_BYTES)
  return formatCursor(name, key) === text ? key : undefined
}
