/** Writes and reads JSON lines, and refuses what would silently arrive as something else. */
import { isUtf8 } from 'node:buffer'
import { formatError } from '../base/errors.ts'
import { isPlainObject } from '../format/json.ts'
import type { ImportSource } from './definition.ts'

const NEWLINE = 0x0a
/** Twice the largest row of an embedded server. A file without line feeds must not fill the memory. */
const MAX_LINE_BYTES = 32 << 20
/** With fewer digits in a row and a shorter exponent, a number is never rounded. */
const MANY_DIGITS = /[\d.]{16}|\de-\d{3}/i
const ESCAPE = /\\./g
/** In JSON without escapes. */
const STRING_OR_NUMBER = /"[^"]*"|[\d.]+(?:e[+-]?\d+)?/gi
/** Programs print a double with up to so many digits, where JavaScript takes as few as it can. */
const DOUBLE_DIGITS = 17
/** JSON allows these in a string, but Python's `splitlines` and newer versions of `readline` end a line there. */
const OTHER_LINE_ENDS = /[\u0085\u2028\u2029]/g

export function formatLine(value: unknown): string {
  const escape = (end: string): string => `\\u${end.charCodeAt(0).toString(16).padStart(4, '0')}`
  return `${JSON.stringify(value).replace(OTHER_LINE_ENDS, escape)}\n`
}

/**
 * Each line is valid only until the next is asked for. Throws a RangeError for one that is too long. Those
 * before `fromLine` come empty, whatever they have.
 */
export async function* splitLines(
  source: ImportSource,
  fromLine: number,
): AsyncGenerator<Buffer, void> {
  let line = 1
  let begun: Buffer[] = []
  let begunBytes = 0
  for await (const bytes of toBuffers(source)) {
    let from = 0
    for (let to; (to = bytes.indexOf(NEWLINE, from)) >= 0; from = to + 1) {
      const rest = bytes.subarray(line++ < fromLine ? to : from, to)
      yield begunBytes === 0 ? rest : Buffer.concat([...begun, rest])
      begun = []
      begunBytes = 0
    }
    if (line < fromLine) continue
    // A copy, since a source may fill the same memory again.
    begun.push(Buffer.from(bytes.subarray(from)))
    begunBytes += bytes.length - from
    if (begunBytes > MAX_LINE_BYTES)
      throw new RangeError(`it has over ${MAX_LINE_BYTES} bytes; each row needs a line of its own`)
  }
  if (begunBytes > 0) yield Buffer.concat(begun)
}

/** Null for an empty line. Throws a TypeError that says what is wrong with any other that is no object. */
export function parseLine(bytes: Buffer): Record<string, unknown> | null {
  if (!isUtf8(bytes)) throw new TypeError('it is not UTF-8; unpack or convert the file')
  // This also removes a byte order mark.
  const text = bytes.toString().trim()
  if (text === '') return null
  const value = parse(text)
  if (!isPlainObject(value))
    throw new TypeError("it is no JSON object; jq -c '.[]' turns an array into lines")
  if (MANY_DIGITS.test(text))
    for (const [token] of text.replace(ESCAPE, '').matchAll(STRING_OR_NUMBER))
      if (!token.startsWith('"') && isRounded(token))
        throw new TypeError(`the number ${token} would be rounded; write it as a string`)
  return value
}

function parse(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch (cause) {
    const advice = text.includes('\\\\"')
      ? "Postgres's COPY doubles backslashes, so use psql -At"
      : "each line must be one whole object, as from jq -c, or jq -c '.[]' for an array"
    throw new TypeError(`it is not JSON (${formatError(cause)}); ${advice}`, { cause })
  }
}

function isRounded(token: string): boolean {
  const [digits, number] = [toDigits(token), Number(token)]
  if (digits === toDigits(String(number))) return false
  const isInteger = /^\d+(?:\.0*)?$/.test(token)
  if (isInteger || digits.length > DOUBLE_DIGITS) return true
  return digits !== toDigits(number.toPrecision(digits.length))
}

/** The significant ones. */
function toDigits(number: string): string {
  return /[1-9](?:\d*[1-9])?/.exec(number.replace(/\.|e.*/gi, ''))?.[0] ?? ''
}

/** A text may be cut between the two halves of a character, each of which alone would become U+FFFD. */
async function* toBuffers(source: ImportSource): AsyncGenerator<Buffer, void> {
  let half = ''
  for await (const piece of source) {
    if (typeof piece === 'string') {
      const text = half + piece
      half = /[\ud800-\udbff]/.test(text.slice(-1)) ? text.slice(-1) : ''
      yield Buffer.from(text.slice(0, text.length - half.length))
    } else yield toBuffer(piece)
  }
  yield Buffer.from(half)
}

function toBuffer(piece: Uint8Array): Buffer {
  if (ArrayBuffer.isView(piece))
    return Buffer.from(piece.buffer, piece.byteOffset, piece.byteLength)
  throw new TypeError(`the source must yield text or bytes, not ${typeof piece}`)
}
