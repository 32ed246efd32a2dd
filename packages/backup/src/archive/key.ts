/** Reads the archive encryption key file. */
import { isUtf8 } from 'node:buffer'
import { createSecretKey, type KeyObject } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { buffer } from 'node:stream/consumers'
import { legacyHookDecode } from '@exodus/bytes/encoding-lite.js'
import { describe } from '../base/error.ts'

const KEY_BYTES = 32
/** Read limit, in case the path mistakenly points to a large file. */
const MAX_FILE_BYTES = 4_096

/**
 * Reads the encryption key from a file. Rejects with a RangeError if the file is unreadable or
 * invalid. The error never includes the file contents.
 */
export async function readKey(
  path: string,
  read: (path: string) => Promise<Buffer> = readKeyFile,
): Promise<KeyObject> {
  const content = await read(path).catch((cause: unknown) => {
    throw new RangeError(`the key file cannot be read: ${describe(cause)}`, { cause })
  })
  const key = parseKey(content)
  if (key !== null) return createSecretKey(key)
  throw new RangeError(
    `${path} is not a key: expected ${KEY_BYTES} random bytes (raw, or hex or base64 in UTF-8). Generate one with \`openssl rand -hex ${KEY_BYTES}\``,
  )
}

function readKeyFile(path: string): Promise<Buffer> {
  return buffer(createReadStream(path, { end: MAX_FILE_BYTES }))
}

function parseKey(content: Buffer): Buffer | null {
  const text = legacyHookDecode(content).replaceAll(/\s/g, '')
  if (/^[\da-f]{64}$/i.test(text)) return Buffer.from(text, 'hex')
  if (/^[\w+/-]{43}=?$/.test(text)) return Buffer.from(text, 'base64')
  // Accept a raw key only if it is binary. A 32-byte text file probably contains a password, and
  // converting its line ending would change the key.
  return content.length === KEY_BYTES && !isUtf8(content) ? content : null
}
