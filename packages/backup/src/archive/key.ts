/** The file with the key of an archive. */
import { isUtf8 } from 'node:buffer'
import { createSecretKey, type KeyObject } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { buffer } from 'node:stream/consumers'
import { describe } from '../base/error.ts'

const KEY_BYTES = 32
/** Far more than any key takes. A backup that is named by mistake is not read whole. */
const MAX_FILE_BYTES = 4_096

/** Rejects with a RangeError, which never repeats what is in the file. */
export async function readKey(path: string): Promise<KeyObject> {
  const content = await buffer(createReadStream(path, { end: MAX_FILE_BYTES })).catch(
    (cause: unknown) => {
      throw new RangeError(`the key file cannot be read: ${describe(cause)}`, { cause })
    },
  )
  const key = parseKey(content)
  if (key !== null) return createSecretKey(key)
  throw new RangeError(
    `${path} is not a key: that is ${KEY_BYTES} random bytes, raw, in hexadecimal or in base64, as from \`openssl rand -hex ${KEY_BYTES}\``,
  )
}

function parseKey(content: Buffer): Buffer | null {
  // Editors and shells add byte order marks and line ends, and UTF-16 adds a zero to each letter.
  const text = content
    .toString('latin1')
    .replace(/^(?:\xef\xbb\xbf|\xff\xfe|\xfe\xff)/, '')
    .replaceAll('\0', '')
    .replaceAll(/[\t\n\r ]/g, '')
  if (/^[\da-f]{64}$/i.test(text)) return Buffer.from(text, 'hex')
  if (/^[\w+/-]{43}=?$/.test(text)) return Buffer.from(text, 'base64')
  // A text of this length is a password, and would become another key with each line end.
  return content.length === KEY_BYTES && !isUtf8(content) ? content : null
}
