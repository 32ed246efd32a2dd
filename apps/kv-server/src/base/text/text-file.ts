/** Decodes the text files that users save. */
import { readFile } from 'node:fs/promises'
import { getBOMEncoding, legacyHookDecode } from '@exodus/bytes/encoding-lite.js'

/**
 * Decodes UTF-8, or UTF-16 with a byte order mark, and normalizes line endings to `\n`. Throws on
 * invalid bytes, because replacing them could corrupt a name or a password.
 */
export function decodeText(bytes: Uint8Array): string {
  const decoder = new TextDecoder(getBOMEncoding(bytes) ?? 'utf-8', { fatal: true })
  let text: string
  try {
    text = decoder.decode(bytes)
  } catch (cause) {
    const line = legacyHookDecode(bytes).split('\uFFFD', 1).join().split('\n').length
    const encoding = decoder.encoding.toUpperCase()
    throw new Error(`invalid ${encoding} in line ${line}: save the file as UTF-8`, { cause })
  }
  // UTF-16 without a byte order mark is often valid UTF-8, but would be a different text.
  if (text.includes('\0')) throw new Error('unexpected NUL character: save the file as UTF-8')
  return text.replaceAll(/\r\n?/g, '\n')
}

/** Reads a password, without the line ending and any blank lines after it. */
export async function readPasswordFile(path: string): Promise<string> {
  return decodeText(await readFile(path)).replace(/\n\s*$/, '')
}
