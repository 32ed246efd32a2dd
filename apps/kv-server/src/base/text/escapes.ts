/** Arbitrary bytes as text. */
import { isUtf8 } from 'node:buffer'
import type { Bytes } from '@coracle/etcd-client'

/** In Latin-1: what may be one character of UTF-8, or any byte that may need an escape. */
const UNIT =
  /[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}|[^ -~]|["\\]/g

const SHORT_ESCAPES: Readonly<Record<string, string>> = {
  '\x07': 'a',
  '\b': 'b',
  '\t': 't',
  '\n': 'n',
  '\v': 'v',
  '\f': 'f',
  '\r': 'r',
  '"': '"',
  '\\': '\\',
}

/** Every byte as `\xNN`. */
export function hexEscaped(bytes: Bytes): string {
  return Buffer.from(bytes).toString('hex').replaceAll(/../g, '\\x$&')
}

/** For a terminal: without control characters, except for line feeds and tabs. */
export function printable(bytes: Bytes): string {
  return escaped(bytes, (character) =>
    /(?![\n\t])[\p{Cc}\p{Bidi_Control}]/u.test(character) ? hexEscaped(character) : character,
  )
}

/** As Go's `%q` writes it. */
export function goQuoted(bytes: Bytes): string {
  const text = escaped(bytes, (character) => {
    if (character in SHORT_ESCAPES) return `\\${SHORT_ESCAPES[character]}`
    if (!/[\p{C}\p{Z}]/u.test(character)) return character
    const point = character.codePointAt(0) ?? 0
    if (point < 0x80) return hexEscaped(character)
    const digits = point.toString(16)
    return point < 0x1_0000 ? `\\u${digits.padStart(4, '0')}` : `\\U${digits.padStart(8, '0')}`
  })
  return `"${text}"`
}

/** `escape` sees quotes, backslashes and all but printable ASCII. What is not UTF-8 becomes `\xNN`. */
export function escaped(bytes: Bytes, escape: (character: string) => string): string {
  return Buffer.from(bytes)
    .toString('latin1')
    .replaceAll(UNIT, (match) => {
      const unit = Buffer.from(match, 'latin1')
      return isUtf8(unit) ? escape(unit.toString()) : hexEscaped(unit)
    })
}
