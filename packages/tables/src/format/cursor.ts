/**
 * Pagination cursors: a checksum and a key, encoded as base64url. Named scans persist cursors, so
 * the format must remain stable.
 *
 * The checksum detects truncated cursors and cursors from another table or index. It does not
 * prevent forgery.
 */
import { createHash } from 'node:crypto'

const CHECKSUM_BYTES = 4

/** `name` is the table or index name. `key` excludes the keyspace prefix. */
export function formatCursor(name: string, key: string): string {
  const checksum = createHash('sha256').update(`${name}/${key}`).digest()
  const bytes = Buffer.concat([checksum.subarray(0, CHECKSUM_BYTES), Buffer.from(key)])
  return bytes.toString('base64url')
}

/** Returns the cursor's key, or undefined if the cursor is not valid for `name`. */
export function parseCursor(name: string, text: string): string | undefined {
  const key = Buffer.from(text, 'base64url').toString('utf8', CHECKSUM_BYTES)
  return formatCursor(name, key) === text ? key : undefined
}
