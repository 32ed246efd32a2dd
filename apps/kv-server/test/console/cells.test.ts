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
])('splits the JSON %s into cells without reformatting values', (json, cells) => {
  expect(toCells(json)).toEqual(cells)
})

test('limits the number and length of cells in a row', () => {
  const row = Object.fromEntries(Array.from({ length: 500 }, (_, at) => [at, 'x'.repeat(500)]))
  expect(JSON.stringify(toCells(JSON.stringify(row))).length).toBeLessThan(25_000)
})

test.each(['😀', String.raw`\u65e5`, String.raw`\ud83d\ude00`])(
  'does not truncate a cell within the character %s',
  (character) => {
    for (let offset = 0; offset < character.length; offset++) {
      const start = `"${'x'.repeat(offset)}`
      const [, text] = toCells(`${start}${character.repeat(200)}"`)[0]!
      expect(text.replaceAll(character, '')).toBe(`${start}…`)
    }
  },
)
