import { withUndefined } from '@coracle/tooling-test-support/options'
import { expect, test } from 'vitest'
import { simulate } from '../src/index.ts'

test('simulate uses the default for an undefined option', async () => {
  expect(await simulate(withUndefined({ seed: 1 }))).toEqual(await simulate({ seed: 1 }))
})
