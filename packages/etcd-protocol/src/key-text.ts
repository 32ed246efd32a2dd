/** Escapes binary data for display. */

/**
 * Matches a multi-byte UTF-8 sequence, or a single byte that may need escaping. The input must be a
 * Latin-1 string, with one character per byte.
 */
const UNIT =
  /[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}|[^ -~]|["\\]/g

const HEX = Array.from({ length: 256 }, (_, byte) => `\\x${byte.toString(16).padStart(2, '0')}`)

/**
 * Formats a key losslessly. Backslashes are doubled, and non-printable characters and invalid UTF-8
 * are escaped as `\xNN`.
 */
export function formatKey(key: Uint8Array | string): string {
  return escaped(key, (character) => {
    if (character === '\\') return '\\\\'
    return /[\p{C}\p{Z}]/u.test(character) ? hexEscaped(character) : character
  })
}

/**
 * The inverse of `formatKey`. A backslash that does not start an escape sequence is kept. The web
 * console runs this function in the browser, so it must not use `Buffer`.
 */
export function unescapeKey(text: string): Uint8Array {
  const encoder = new TextEncoder()
  const bytes = new Uint8Array(3 * text.length)
  let length = 0
  for (const [at, part] of text.split(/\\(\\|x[\da-fA-F]{2})/).entries()) {
    if (at % 2 === 1 && part !== '\\') bytes[length++] = Number.parseInt(part.slice(1), 16)
    else length += encoder.encodeInto(part, bytes.subarray(length)).written
  }
  return bytes.subarray(0, length)
}

/**
 * Converts bytes to a string, calling `escape` for each quote, backslash or character outside
 * printable ASCII. Invalid UTF-8 bytes become `\xNN`.
 */
export function escaped(bytes: Uint8Array | string, escape: (character: string) => string): string {
  return Buffer.from(bytes)
    .toString('latin1')
    .replaceAll(UNIT, (match) => {
      if (match.length === 1) return isAscii(match) ? escape(match) : escapeByte(match)
      const unit = Buffer.from(match, 'latin1')
      const character = unit.toString()
      return unit.equals(Buffer.from(character)) ? escape(character) : hexEscaped(unit)
    })
}

/** Escapes every byte as `\xNN`. */
export function hexEscaped(bytes: Uint8Array | string): string {
  if (typeof bytes === 'string' && bytes.length === 1 && isAscii(bytes)) return escapeByte(bytes)
  return Buffer.from(bytes).toString('hex').replaceAll(/../g, '\\x$&')
}

function isAscii(character: string): boolean {
  return character < '\x80'
}

/** Escapes one byte as `\xNN`. The lookup table avoids allocating a buffer for each byte. */
function escapeByte(latin1: string): string {
  return HEX[latin1.charCodeAt(0)] as string
}
