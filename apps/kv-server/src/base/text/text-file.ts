/** Decodes UTF-8 and UTF-16 text files. */
import { readFile } from 'node:fs/promises'

export type Encoding = 'utf-8' | 'utf-16le' | 'utf-16be'

/**
 * Decodes UTF-8 or UTF-16, with or without a byte order mark, and normalizes line endings to `\n`.
 * Throws on other encodings, because a wrong guess could corrupt a name or path. UTF-8 errors
 * include the line number.
 */
export function decodeText(bytes: Uint8Array): string {
  const encoding = detectEncoding(bytes)
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes).replaceAll(/\r\n?/g, '\n')
  } catch (cause) {
    const line = encoding === 'utf-8' ? ` in line ${badLine(bytes)}` : ''
    throw new Error(`invalid ${encoding.toUpperCase()}${line}: save the file as UTF-8`, {
      cause,
    })
  }
}

/** Reads a password, without the line ending and any blank lines after it. */
export async function readPasswordFile(path: string): Promise<string> {
  return decodeText(await readFile(path)).replace(/\n\s*$/, '')
}

/**
 * Detects the encoding from the first two bytes. A zero byte indicates UTF-16, because UTF-8 text
 * contains no zero bytes.
 */
export function detectEncoding([first, second]: Uint8Array): Encoding {
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0)) return 'utf-16le'
  if ((first === 0xfe && second === 0xff) || (first === 0 && second !== 0)) return 'utf-16be'
  return 'utf-8'
}

/** Returns the 1-based number of the first line that contains invalid UTF-8. */
function badLine(bytes: Uint8Array): number {
  const decoder = new TextDecoder('utf-8', { fatal: true })
  let line = 1
  let from = 0
  for (;;) {
    const end = bytes.indexOf(0x0a, from)
    try {
      decoder.decode(bytes.subarray(from, end < 0 ? undefined : end))
    } catch {
      return line
    }
    if (end < 0) return line
    from = end + 1
    line += 1
  }
}
