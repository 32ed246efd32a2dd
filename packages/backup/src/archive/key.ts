/** Reads the archive encryption key file. */
import { isUtf8 } from 'node:buffer'
import { createSecretKey, type KeyObject } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { buffer } from 'node:stream/consumers'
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
    `${path} is not a key: expected ${KEY_BYTES} random bytes (raw, hex or base64). Generate one with \`openssl rand -hex ${KEY_BYTES}\``,
  )
}

function readKeyFile(path: string): Promise<Buffer> {
  return buffer(createReadStream(path, { end: MAX_FILE_BYTES }))
}

function parseKey(content: Buffer): Buffer | null {
  // Strip byte order marks, line endings and UTF-16 zero bytes added by editors and shells.
  const text = content
    .toString('latin1')
    .replace(/^(?:\xef\xbb\xbf|\xff\xfe|\xfe\xff)/, '')
    .replaceAll('\0', '')
    .replaceAll(/[\t\n\r ]/g, '')
  if (/^[\da-f]{64}$/i.test(text)) return Buffer.from(text, 'hex')
  if (/^[\w+/-]{43}=?$/.test(text)) return Buffer.from(text, 'base64')
  // Accept a raw key only if it is binary. A 32-byte text file probably contains a password, and
  // converting its line ending would change the key.
  return content.length === KEY_BYTES && !isUtf8(content) ? content : null
}
