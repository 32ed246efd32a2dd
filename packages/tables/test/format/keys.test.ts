import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  compareKeys,
  contains,
  decodeKey,
  encodePrefix,
  encodeKey,
  type Key,
  prefixRange,
} from '../../src/format/keys.ts'

const RUNS = { seed: 1, numRuns: 1_000 }
const text = fc.string({
  unit: fc.constantFrom(...Array.from('\0\n !"#$%&/.20aé\ufeff\uffff😀')),
  maxLength: 4,
})
const number = fc
  .oneof(fc.integer({ min: -120, max: 120 }), fc.double({ noNaN: true, noDefaultInfinity: true }))
  .map((each) => each + 0)
const part = fc.oneof(text, number)
const key = fc.oneof(part, fc.array(part, { minLength: 2, maxLength: 3 }))

function compareBytes(a: string, b: string): number {
  return Buffer.compare(Buffer.from(a), Buffer.from(b))
}

function compareValues(a: Key, b: Key): number {
  const [first, second] = [[a].flat(), [b].flat()]
  for (const [at, x] of first.entries()) {
    const y = second[at]
    if (y === undefined) return 1
    if (x === y) continue
    if (typeof x !== typeof y) return typeof x === 'number' ? -1 : 1
    return typeof x === 'string' ? compareBytes(x, y as string) : x < (y as number) ? -1 : 1
  }
  return first.length < second.length ? -1 : 0
}

test.for<[Key, string]>([
  ['ada@example.com', 'ada@example.com'],
  ['a/b 50%', 'a/b%2050%25'],
  ['', '%'],
  [0, '#a0'],
  [42.5, '#b42.5'],
  [1e-7, '#a0.0000001'],
  [1e25, `#za1${'0'.repeat(25)}`],
  [-42, '#-y57~'],
  [['ada', 7], 'ada #a7'],
])('encodes the key %j as %s', ([given, stored]) => {
  expect(encodeKey(given)).toBe(stored)
})

test('key encoding round-trips and preserves sort order', () => {
  const property = fc.property(key, key, (a, b) => {
    const [x, y] = [encodeKey(a), encodeKey(b)]
    expect(decodeKey(x)).toEqual(a)
    expect(compareBytes(x, y)).toBe(compareValues(a, b))
    expect(Math.sign(compareKeys(x, y))).toBe(compareValues(a, b))
  })
  fc.assert(property, RUNS)
})

test('a prefix range matches exactly the strings with that prefix', () => {
  const property = fc.property(text, text, (start, whole) => {
    expect(contains(prefixRange(encodePrefix(start)), encodeKey(whole))).toBe(
      whole.startsWith(start),
    )
  })
  fc.assert(property, RUNS)
})

test('rejects invalid keys and invalid encodings', () => {
  for (const wrong of [
    undefined,
    null,
    true,
    NaN,
    1n,
    {},
    [],
    ['a'],
    ['a', true],
    ['a', ['b']],
    '\ud800',
    '\u{10ffff}',
  ])
    expect(() => encodeKey(wrong as Key)).toThrow(TypeError)
  for (const foreign of ['', '#42', '#b', '#x', '50%', 'a  b', '!true'])
    expect(decodeKey(foreign)).toBeUndefined()
})
