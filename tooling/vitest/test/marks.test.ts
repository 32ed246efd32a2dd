/** modes.long.test.ts runs this file in each mode, and checks the titles and the counts. */
import { LONG, scaled } from '@coracle/tooling-vitest/long'
import { expect, test } from 'vitest'

const size = scaled('small', 'large')

test(`the size is ${size} both at import and inside a test`, () => {
  expect(scaled('small', 'large')).toBe(size)
})

test('a long test runs only at the large size', LONG, () => {
  expect(size).toBe('large')
})
