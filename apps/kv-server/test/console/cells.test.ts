import { expect, test } from 'vitest'
import { toCells } from '../../src/console/operations/tables/cells.ts'

test.each([
  ['{}', []],
  ['[{"a":1}]', [[null, '[{"a":1}]']]],
  [
    String.raw` { "a\":" : {"b":[1,{"c":"},"}]} , "":9007199254740993 }`,
    [
      ['a":', '{"b":[1,{"c":"},"}]}'],
      ['', '9007199254740993'],
    ],
  ],
])('the cells of %s are its text', (json, cells) => {
  expect(toCells(json)).toEqual(cells)
})

test('a row has a bounded number of cells, of a bounded length', () => {
  const row = Object.fromEntries(Array.from({ length: 500 }, (_, at) => [at, 'x'.repeat(500)]))
  expect(JSON.stringify(toCells(JSON.stringify(row))).length).toBeLessThan(25_000)
})
