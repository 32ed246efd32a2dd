/** JSON Lines encoding and parsing. Rejects input that cannot be parsed losslessly. */
import { isUtf8 } from 'node:buffer'
import { formatError } from '../base/errors.ts'
import { isPlainObject } from '../format/json.ts'
import type { ImportSource } from './definition.ts'

const NEWLINE = 0x0a
/**
 * Maximum line length, which bounds memory use if the input has no newlines. It is twice the
 * largest row that an embedded server accepts.
 */
const MAX_LINE_BYTES = 32 << 20
/** Quick test for numbers that might lose precision. */
const MANY_DIGITS = /[\d.]{16}|\de-\d{3}/i
const ESCAPE = /\\./g
/** Matches JSON strings and numbers. The input must not contain backslash escapes. */
const STRING_OR_NUMBER = /"[^"]*"|[\d.]+(?:e[+-]?\d+)?/gi
/**
 * A double needs at most 17 significant digits. Some programs always print 17 digits, so such
 * numbers are not necessarily too precise for a double.
 */
const DOUBLE_DIGITS = 17
/**
 * Characters that are valid in JSON strings, but that Python's `splitlines` and newer `readline`
 * versions treat as line breaks.
 */
const OTHER_LINE_ENDS = /[\u0085\u2028\u2029]/g

export function formatLine(value: unknown): string {
  const escape = (end: string): string => `\\u${end.charCodeAt(0).toString(16).padStart(4, '0')}`
  return `${JSON.stringify(value).replace(OTHER_LINE_ENDS, escape)}\n`
}

/**
 * Splits the input into lines. Each yielded buffer is valid only until the next iteration. Skipped
 * lines (before `fromLine`) are yielded as empty buffers, to preserve line numbers. Throws a
 * RangeError if a line is too long.
 */
export async function* splitLines(
  source: ImportSource,
  fromLine: number,
): AsyncGenerator<Buffer, void> {
  let line = 1
  let partial: Buffer[] = []
  let partialBytes = 0
  for await (const bytes of toBuffers(source)) {
    let from = 0
    for (let to; (to = bytes.indexOf(NEWLINE, from)) >= 0; from = to + 1) {
      const rest = bytes.subarray(line++ < fromLine ? to : from, to)
      yield partialBytes === 0 ? rest : Buffer.concat([...partial, rest])
      partial = []
      partialBytes = 0
    }
    if (line < fromLine) continue
    // Copy the bytes, because the source may reuse its buffer.
    partial.push(Buffer.from(bytes.subarray(from)))
    partialBytes += bytes.length - from
    if (partialBytes > MAX_LINE_BYTES)
      throw new RangeError(`the line exceeds ${MAX_LINE_BYTES} bytes; put each row on its own line`)
  }
  if (partialBytes > 0) yield Buffer.concat(partial)
}

/**
 * Parses a line as a JSON object. Returns null for a blank line, and throws a TypeError for invalid
 * input.
 */
export function parseLine(bytes: Buffer): Record<string, unknown> | null {
  if (!isUtf8(bytes)) throw new TypeError('the line is not UTF-8; decompress or convert the file')
  // `trim` also removes a byte order mark.
  const text = bytes.toString().trim()
  if (text === '') return null
  const value = parse(text)
  if (!isPlainObject(value))
    throw new TypeError(
      "the line is not a JSON object; use jq -c '.[]' to convert an array to lines",
    )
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
      : "each line must be one complete object, as produced by jq -c, or jq -c '.[]' for an array"
    throw new TypeError(`the line is not JSON (${formatError(cause)}); ${advice}`, { cause })
  }
}

function isRounded(token: string): boolean {
  const [digits, number] = [toDigits(token), Number(token)]
  if (digits === toDigits(String(number))) return false
  const isInteger = /^\d+(?:\.0*)?$/.test(token)
  if (isInteger || digits.length > DOUBLE_DIGITS) return true
  return digits !== toDigits(number.toPrecision(digits.length))
}

/** Returns the significant digits. */
function toDigits(number: string): string {
  return /[1-9](?:\d*[1-9])?/.exec(number.replace(/\.|e.*/gi, ''))?.[0] ?? ''
}

/** Converts chunks to buffers, preserving surrogate pairs that are split across chunks. */
async function* toBuffers(source: ImportSource): AsyncGenerator<Buffer, void> {
  let half = ''
  for await (const chunk of source) {
    if (typeof chunk === 'string') {
      const text = half + chunk
      half = /[\ud800-\udbff]/.test(text.slice(-1)) ? text.slice(-1) : ''
      yield Buffer.from(text.slice(0, text.length - half.length))
    } else yield toBuffer(chunk)
  }
  yield Buffer.from(half)
}

function toBuffer(chunk: Uint8Array): Buffer {
  if (ArrayBuffer.isView(chunk))
    return Buffer.from(chunk.buffer, chunk.byteOffset, chunk.byteLength)
  throw new TypeError(`the source must yield strings or bytes, not ${typeof chunk}`)
}
