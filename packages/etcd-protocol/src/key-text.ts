/** Arbitrary bytes as text. */

/** In Latin-1: what may be one character of UTF-8, or any byte that may need an escape. */
const UNIT =
  /[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}|[^ -~]|["\\]/g

const HEX = Array.from({ length: 256 }, (_, byte) => `\\x${byte.toString(16).padStart(2, '0')}`)

/**
 * Text from which every byte of the key can be told. A backslash is doubled, and what is invisible or
 * not UTF-8 becomes `\xNN`.
 *
 * @internal
 */
export function formatKey(key: Uint8Array | string): string {
  return escaped(key, (character) => {
    if (character === '\\') return '\\\\'
    return /[\p{C}\p{Z}]/u.test(character) ? hexEscaped(character) : character
  })
}

/**
 * `escape` sees quotes, backslashes and all but printable ASCII. What is not UTF-8 becomes `\xNN`.
 *
 * @internal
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

/**
 * Every byte as `\xNN`.
 *
 * @internal
 */
export function hexEscaped(bytes: Uint8Array | string): string {
  if (typeof bytes === 'string' && bytes.length === 1 && isAscii(bytes)) return escapeByte(bytes)
  return Buffer.from(bytes).toString('hex').replaceAll(/../g, '\\x$&')
}

function isAscii(character: string): boolean {
  return character < '\x80'
}

/** Binary keys consist mostly of single bytes, for which a buffer would cost far more than the escape. */
function escapeByte(latin1: string): string {
  return HEX[latin1.charCodeAt(0)] as string
}
