/** Escapes and unescapes binary data. */
import type { Bytes } from '@coracle/etcd-client'
import { escaped, hexEscaped } from '@coracle/etcd-protocol/internal'

/** Captures an escape sequence without its backslash. */
const ESCAPE = /\\(x[\da-fA-F]{2}|u[\da-fA-F]{4}|U[\da-fA-F]{8}|[0-3][0-7]{2}|.?)/s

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

/** Escapes control characters, except line feeds and tabs, for terminal output. */
export function printable(bytes: Bytes): string {
  return escaped(bytes, (character) =>
    /(?![\n\t])[\p{Cc}\p{Bidi_Control}]/u.test(character) ? hexEscaped(character) : character,
  )
}

/** Quotes bytes like Go's `%q`. */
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

/**
 * The inverse of {@link goQuoted}. Expects a Latin-1 string, and returns null if an escape is
 * invalid.
 */
export function parseGoQuoted(quoted: string): Buffer | null {
  const parts = quoted.slice(1, -1).split(ESCAPE)
  const texts = parts.map((part, i) => (i % 2 === 0 ? part : parseEscape(part)))
  return texts.includes(null) ? null : Buffer.from(texts.join(''), 'latin1')
}

function parseEscape(escape: string): string | null {
  if (escape.length <= 1)
    return Object.keys(SHORT_ESCAPES).find((each) => SHORT_ESCAPES[each] === escape) ?? null
  if (/^\d/.test(escape)) return String.fromCharCode(Number.parseInt(escape, 8))
  const point = Number.parseInt(escape.slice(1), 16)
  if (escape.startsWith('x')) return String.fromCharCode(point)
  const isCharacter = point <= 0x10_ffff && (point < 0xd800 || point > 0xdfff)
  return isCharacter ? Buffer.from(String.fromCodePoint(point)).toString('latin1') : null
}
