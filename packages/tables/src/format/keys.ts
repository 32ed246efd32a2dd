/**
 * A human-readable, order-preserving key encoding. This is part of the storage format.
 *
 * Tuple components are separated by a space, which sorts before every encoded character. Booleans
 * start with `!` and numbers start with `#`. To avoid ambiguity, characters from U+0000 to U+0025
 * (`%`) are percent-encoded in strings.
 */

/**
 * A primary key: a string, a finite number, or a tuple of two or more of these. Numbers sort before
 * strings, strings sort by code point, and tuples sort lexicographically.
 */
export type Key = string | number | readonly (string | number)[]

/** A value that can be indexed. */
export type Scalar = string | number | boolean

/** The half-open key range [from, to). */
export interface Range {
  readonly from: string
  readonly to: string
}

export const SEPARATOR = ' '
/** Upper bound for prefix ranges. This is the highest code point, and keys cannot contain it. */
const LAST = '\u{10ffff}'
const EMPTY = '%'
const ESCAPED = /[^&-\uffff]/g
/** Characters that need escaping or validation. */
const UNUSUAL = /[^&-\ud7ff]/
const UNENCODABLE = /[\p{Surrogate}\u{10ffff}]/u

export function encodeKey(key: Key): string {
  if (typeof key === 'string' || typeof key === 'number') return encodePart(key)
  if (!Array.isArray(key) || key.length < 2 || key.some((part) => typeof part === 'boolean'))
    throw new TypeError('a key must be a string, a number, or an array of two or more of these')
  return encodeParts(key)
}

export function encodeParts(parts: readonly Scalar[]): string {
  let text = parts.length === 0 ? '' : encodePart(parts[0] as Scalar)
  for (let at = 1; at < parts.length; at++) text += SEPARATOR + encodePart(parts[at] as Scalar)
  return text
}

/** Decodes a primary key. Returns undefined if the encoding is invalid. */
export function decodeKey(text: string): Key | undefined {
  if (text !== '' && !UNUSUAL.test(text)) return text
  const parts = text.split(SEPARATOR).map(decodePart)
  if (parts.some((part) => typeof part === 'number' && !Number.isFinite(part))) return undefined
  if (!isEncodable(text) || encodeParts(parts) !== text) return undefined
  return parts.length === 1 ? parts[0] : parts
}

export function isEncodable(text: string): boolean {
  return !UNENCODABLE.test(text)
}

/** Encodes a string for prefix matching. */
export function encodePrefix(text: string): string {
  if (!UNUSUAL.test(text)) return text
  if (!isEncodable(text))
    throw new TypeError('a key or an indexed field must not contain a lone surrogate or U+10FFFF')
  return text.replace(ESCAPED, (char) => `%${char.charCodeAt(0).toString(16).padStart(2, '0')}`)
}

function encodePart(part: Scalar): string {
  if (typeof part === 'string') return part === '' ? EMPTY : encodePrefix(part)
  if (typeof part === 'boolean') return `!${part}`
  if (typeof part !== 'number' || !Number.isFinite(part)) {
    const actual = typeof part === 'number' ? part : typeof part
    throw new TypeError(`a key component must be a string or a finite number, not ${actual}`)
  }
  return part < 0 ? `#-${mirror(encodeMagnitude(-part))}~` : `#${encodeMagnitude(part)}`
}

function decodePart(text: string): string | number {
  if (text === EMPTY) return ''
  if (text.startsWith('#-')) return -decodeMagnitude(mirror(text.slice(2, -1)))
  if (text.startsWith('#')) return decodeMagnitude(text.slice(1))
  return text.replace(/%([\da-f]{2})/g, (_, hex: string) => String.fromCharCode(parseInt(hex, 16)))
}

/**
 * Encodes a non-negative number so that string order matches numeric order. A letter prefix gives
 * the number of integer digits (`a` = 1, `b` = 2), so 7 becomes `a7` and 42.5 becomes `b42.5`. For
 * longer numbers, each leading `z` stands for 25 more digits.
 */
function encodeMagnitude(number: number): string {
  if (Number.isSafeInteger(number)) {
    const digits = String(number)
    return String.fromCharCode(96 + digits.length) + digits
  }
  const [mantissa = '', exponent = '0'] = String(number).split('e')
  const [integer = '', fraction = ''] = mantissa.split('.')
  const point = integer.length + Number(exponent)
  if (point <= 0) return `a0.${'0'.repeat(-point)}${integer}${fraction}`
  const length = 'z'.repeat((point - 1) / 25) + String.fromCharCode(97 + ((point - 1) % 25))
  return length + (exponent === '0' ? mantissa : (integer + fraction).padEnd(point, '0'))
}

function decodeMagnitude(text: string): number {
  return Number(text.replace(/^[a-z]+/, ''))
}

/**
 * Reverses the sort order of an encoded number by swapping 0 with 9, `a` with `z`, and so on. Used
 * to encode and decode negative numbers.
 */
function mirror(text: string): string {
  return text.replace(/[\da-z]/g, (char) =>
    String.fromCharCode((char <= '9' ? 48 + 57 : 97 + 122) - char.charCodeAt(0)),
  )
}

/**
 * Compares keys in UTF-8 byte order, as the server does. JavaScript's `<` operator gives a
 * different order for characters above U+FFFF.
 */
export function compareKeys(a: string, b: string): number {
  let at = 0
  while (at < a.length && a.charCodeAt(at) === b.charCodeAt(at)) at++
  return (a.codePointAt(at) ?? -1) - (b.codePointAt(at) ?? -1)
}

/**
 * Whether the first differing components of two encoded keys have different types, as in `['a', 1]`
 * and `['a', 'x']`.
 */
export function differInType(a: string, b: string): boolean {
  const [ours, theirs] = [a.split(SEPARATOR), b.split(SEPARATOR)]
  const at = ours.findIndex((part, position) => part !== theirs[position])
  const [our, their] = [ours[at]?.[0], theirs[at]?.[0]]
  return our !== undefined && their !== undefined && our !== their && /[!#]/.test(our + their)
}

export function contains({ from, to }: Range, key: string): boolean {
  return compareKeys(from, key) <= 0 && compareKeys(key, to) < 0
}

export function prefixRange(prefix: string): Range {
  return { from: prefix, to: prefix + LAST }
}

/**
 * Returns the key range that covers a tuple prefix. For example, the range for `'a'` includes `'a'`
 * and `['a', 1]`, but not `'ab'`.
 */
export function tupleRange(key: string): Range {
  return { from: key, to: key + SEPARATOR + LAST }
}

/** Returns the smallest string greater than the key. */
export function successor(key: string): string {
  return `${key}\0`
}

/** Returns the part of the range that remains to be scanned after `key`. */
export function skipPast(range: Range, key: string, reverse: boolean): Range {
  return narrow(range, reverse ? { to: key } : { from: successor(key) })
}

/** Intersects a range with the given bounds. */
export function narrow(range: Range, { from = range.from, to = range.to }: Partial<Range>): Range {
  return {
    from: compareKeys(from, range.from) > 0 ? from : range.from,
    to: compareKeys(to, range.to) < 0 ? to : range.to,
  }
}
