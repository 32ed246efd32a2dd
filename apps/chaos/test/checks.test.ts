import { expect, test } from 'vitest'
import { expectEqual } from '../src/load/listing.ts'
import { isIntact, valueFor } from '../src/load/values.ts'
import { excessOf } from '../src/resources.ts'

test.each([1, 4, 5, 2_000, 1_500_000])(
  'the checksum of a %i-byte value detects a bit flip or a wrong key',
  (length) => {
    const value = valueFor('a', length)
    expect([isIntact('a', value), isIntact('b', value)]).toEqual([true, false])
    value[length - 1]! ^= 1
    expect(isIntact('a', value)).toBe(false)
  },
)

test('listing comparison reports missing and extra keys', () => {
  const [none, one] = [new Map<string, string>(), new Map([['a', 'x']])]
  expect(() => expectEqual('rule', { expected: one, found: none })).toThrow('a has nothing, not x')
  expect(() => expectEqual('rule', { expected: none, found: one })).toThrow('a has x, not nothing')
})

test('reports resources whose usage exceeds the limit or was not measured', () => {
  const level = {
    watchers: 0,
    descriptors: 30,
    'MiB of state': 0,
    'MiB of log': 1,
    'MiB of memory': 80,
  }
  expect(excessOf({ ...level, 'MiB of log': 33 }, level)).toEqual([])
  expect(excessOf({ ...level, watchers: 1, descriptors: NaN }, level)).toEqual([
    'it has 1 watchers, and had 0',
    'it has NaN descriptors, and had 30',
  ])
})
