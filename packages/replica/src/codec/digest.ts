import { createHash } from 'node:crypto'

/** The first 96 bits of the SHA-256, in base64. */
export function digestOf(bytes: Uint8Array): string {
  return createHash('sha256').update(bytes).digest().toString('base64', 0, 12)
}
