/**
 * Parses JSON without loss of precision.
 *
 * JSON.parse converts numbers to doubles, which cannot represent 64-bit ids exactly. Large integers
 * are therefore rewritten as strings before parsing. A sentinel prefix lets {@link toDigits}
 * distinguish them from real strings.
 */
import { JsonError, type JsonLimits, JsonSplitter } from './json-splitter.ts'

/** Sentinel prefix for a large integer that was converted to a string. */
const MARK = '\u0000'
const LONG_NUMBER = /\d{16}/
const WHOLE_NUMBER = /^-?[1-9]\d{15,}$/

/**
 * Parses the first JSON value. As in etcd, trailing input is ignored. Throws a {@link JsonError}.
 */
export function parseJson(text: string, limits: JsonLimits): unknown {
  const splitter = new JsonSplitter(limits)
  const [first] = splitter.push(text)
  if (first === undefined && splitter.isCutOff) throw new JsonError('unexpected EOF')
  const value = first ?? text
  try {
    const rounded: unknown = JSON.parse(value)
    return LONG_NUMBER.test(value) ? JSON.parse(markLongNumbers(value)) : rounded
  } catch {
    throw new JsonError('invalid JSON')
  }
}

/**
 * Returns the decimal digits of an integer field, which JSON may represent as a number or a string.
 * Returns null for other types.
 */
export function toDigits(value: unknown): string | null {
  if (typeof value === 'string') return value.startsWith(MARK) ? value.slice(1) : value
  if (typeof value !== 'number' || !Number.isSafeInteger(value)) return null
  return String(value)
}

/** Whether the value was a string in the original JSON, as opposed to a converted integer. */
export function isString(value: unknown): value is string {
  if (typeof value !== 'string') return false
  return !value.startsWith(MARK) || !WHOLE_NUMBER.test(value.slice(1))
}

/**
 * Rewrites large integers as strings with a sentinel prefix. `text` must be valid JSON that has
 * passed the limit checks.
 */
function markLongNumbers(text: string): string {
  let marked = ''
  let from = 0
  const tokens = /"|-?\d[\d.eE+-]*/g
  for (let found = tokens.exec(text); found !== null; found = tokens.exec(text))
    if (found[0] === '"') tokens.lastIndex = endOfString(text, found.index)
    else if (WHOLE_NUMBER.test(found[0])) {
      marked += `${text.slice(from, found.index)}"\\u0000${found[0]}"`
      from = tokens.lastIndex
    }
  return marked + text.slice(from)
}

/**
 * Returns the index just past a JSON string literal. A regular expression is not used, because it
 * could overflow the stack on a string with many escapes.
 */
function endOfString(text: string, start: number): number {
  let at = start + 1
  while (at < text.length && text[at] !== '"') at += text[at] === '\\' ? 2 : 1
  return at + 1
}
