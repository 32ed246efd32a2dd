import { expect, test } from 'vitest'
import { firstDifference } from '../../src/conformance/difference.ts'

class Buffer extends Uint8Array {}

function cyclic(): unknown {
  const map = new Map<string, unknown>()
  return map.set('self', map)
}

test.each<[string, unknown, unknown]>([
  ['an object and bytes', { 0: 1 }, Uint8Array.of(1)],
  ['an array and bytes', [1], Uint8Array.of(1)],
  ['signed and unsigned bytes', Int8Array.of(1), Uint8Array.of(1)],
  ['an empty object and an empty array', {}, []],
  ['null and a missing property', { a: null }, {}],
  ['null and an object with a bigint', null, { a: 1n }],
  ['maps with different values', new Map([[1, 2]]), new Map([[1, 3]])],
  ['a set and its subset', new Set([1, 2]), new Set([1])],
  ['different dates', new Date(1), new Date(2)],
  ['different errors', new Error('a'), new Error('b')],
  ['different array buffers', Uint8Array.of(1).buffer, Uint8Array.of(2).buffer],
])('%s are not equal', (_, actual, expected) => {
  expect(firstDifference(actual, expected, 'value')).toMatch(/^value/)
})

test.each<[string, unknown, unknown]>([
  ['a subclass of Uint8Array and bytes', Buffer.of(1), Uint8Array.of(1)],
  ['an undefined and a missing property', { a: undefined }, {}],
  ['objects with different prototypes', Object.create(null), {}],
  ['sets in different orders', new Set([[1], [2]]), new Set([[2], [1]])],
  ['cyclic values of the same shape', cyclic(), cyclic()],
])('%s are equal', (_, actual, expected) => {
  expect(firstDifference(actual, expected, 'value')).toBeNull()
})
