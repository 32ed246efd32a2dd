import { withUndefined } from '@coracle/tooling-test-support/options'
import { expect, test } from 'vitest'
import { boltMeter } from '../src/index.ts'

test('boltMeter uses the default for an undefined option', () => {
  expect(boltMeter(withUndefined()).finish()).toEqual(boltMeter().finish())
})
