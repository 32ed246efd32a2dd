import { runInNewContext } from 'node:vm'
import { LONG, scaled } from '@coracle/tooling-vitest/long'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { clone } from '../src/codec/clone.ts'
import { decode, decodeInSlices } from '../src/codec/decode.ts'
import { encode, encodeInSlices, TooLarge } from '../src/codec/encode.ts'
import { copy } from '../src/codec/packed.ts'
import { finish, type Work } from '../src/codec/work.ts'

const hex = (value: unknown) => Buffer.from(encode(value, 'value')).toString('hex')
const [first, second] = [{}, new Set()]
const cycle: unknown[] = []
cycle.push(cycle)

test.each<[string, unknown]>([
  ['84f4f5f6f7', [false, true, null, undefined]],
  ['1903e8', 1_000],
  ['3b001ffffffffffffe', Number.MIN_SAFE_INTEGER],
  ['fb3ff8000000000000', 1.5],
  ['fb8000000000000000', -0],
  ['fb7ff8000000000000', new Float64Array(BigUint64Array.of(0xfff8000000000001n).buffer)[0]],
  ['c24101', 1n],
  ['c349010000000000000000', -(2n ** 64n) - 1n],
  ['67efbbbff09f9a80', '\ufeff🚀'],
  ['d845423dd8', '🚀'.slice(0, 1)],
  ['420102', Buffer.of(1, 2)],
  ['d840420102', Uint8Array.of(1, 2)],
  ['c1fb3ff8000000000000', new Date(1_500)],
  ['a2616201616102', { b: 1, a: 2 }],
  ['a1695f5f70726f746f5f5fa0', JSON.parse('{"__proto__":{}}')],
  ['d90103a10102', new Map([[1, 2]])],
  ['d90102820201', new Set([2, 1])],
  ['84d81ca0d81cd9010280d81d01d81d00', [first, second, second, first]],
  ['d81c81d81d00', cycle],
])('encodes and decodes the test vector %s', (bytes, value) => {
  expect(hex(value)).toBe(bytes)
  const decoded = decode(Buffer.from(bytes, 'hex'))
  expect(decoded).toStrictEqual(value)
  expect(hex(decoded)).toBe(bytes)
})

test('the codec round-trips arbitrary values', () => {
  const anything = fc.anything({
    withBigInt: true,
    withDate: true,
    withMap: true,
    withSet: true,
    maxDepth: 3,
    maxKeys: 4,
  })
  // Any code point except a surrogate. The `binary` unit takes a second to build its table.
  const codePoint = fc
    .nat(0x10_f7ff)
    .map((at) => String.fromCodePoint(at < 0xd8_00 ? at : at + 0x8_00))
  const values = fc.tuple(
    anything,
    fc.date(),
    fc.uint8Array({ size: 'medium' }),
    fc.string({ unit: codePoint, size: 'medium' }),
  )
  fc.assert(
    fc.property(values, (value) => {
      expect(copy(value, 'value')).toEqual(value)
      expect(hex(finish(clone(value)))).toBe(hex(value))
    }),
    { seed: 1, numRuns: scaled(60, 300) },
  )
})

test('encodes deeply nested values and values from another VM context', LONG, () => {
  let list = {}
  const end = list
  for (let length = 0; length < 30_000; length++) list = { list }
  const copied = copy([end, list, end], 'value')
  expect(copied[0]).toBe(copied[2])
  expect(hex(copied[1])).toBe(hex(list))
  const foreign = runInNewContext(
    '[{}, new Map([[1, 2]]), new Set([3]), new Date(0), Uint8Array.of(4)]',
  )
  expect(hex(foreign)).toBe(hex(structuredClone(foreign)))
})

test('encode() and decode() copy buffers instead of sharing them', () => {
  const value = Buffer.alloc(100, 1)
  const bytes = encode(value, 'value')
  encode(value.fill(2), 'value')
  ;(decode(bytes) as Buffer).fill(3)
  expect(decode(bytes)).toEqual(Buffer.alloc(100, 1))
})

test.each<[string, unknown]>([
  ['value.a[1] is a function', { a: [0, () => {}] }],
  ['value.get("k")["a b"] is a symbol', new Map([['k', { 'a b': Symbol() }]])],
  ['value.keys()[0] is an instance of RegExp', new Map([[/a/, 1]])],
  ['value.values()[0] is an instance of Index', new Set([new (class Index extends Map {})()])],
  ['value.a is a proxy of a Map', { a: new Proxy(new Map([[1, 2]]), {}) }],
  ['value[0] is a hole', Object.assign([], { length: 2 ** 31 })],
  ['value is an object with another prototype', Object.assign({}, JSON.parse('{"__proto__":{}}'))],
  ['value is an object with a symbol as key', { [Symbol()]: 1 }],
])('encode() throws the TypeError "%s" for an unsupported value', (message, value) => {
  expect(() => hex(value)).toThrow(TypeError)
  expect(() => hex(value)).toThrow(message)
})

test('encode() preserves null prototypes only when requested', () => {
  const [query, params] = [Object.create(null), Object.create(Object.create(null))]
  for (const bare of [query, params]) {
    bare.id = '7'
    expect(copy(bare, 'value')).toStrictEqual({ id: '7' })
    expect(Object.getPrototypeOf(decode(encode(bare, 'value', { bare: 'kept' })))).toBeNull()
  }
})

test('encodes and decodes a large value incrementally', LONG, () => {
  const inSlices = <Value>(work: Work<Value>): Value => {
    for (let slicer = 0; slicer < 10; slicer++) expect(work.next().done).toBe(false)
    return finish(work)
  }
  const records = Array.from({ length: 70_000 }, (_, id) => ({ id }))
  const { chunks } = inSlices(encodeInSlices([records, records[0], records.at(-1)], 'value', {}))
  const [list, head, tail] = inSlices(decodeInSlices(chunks)) as [object[], object, object]
  expect([list.length, list[0] === head, list.at(-1) === tail]).toEqual([70_000, true, true])
})

test('stops encoding as soon as maxBytes is exceeded', () => {
  let reads = 0
  const value = Array.from({ length: 90 }, () => ({
    get text() {
      return String(++reads).padEnd(50)
    },
  }))
  expect(() => encode(value, 'value', { maxBytes: 100 })).toThrow(TooLarge)
  expect(reads).toBe(2)
})
