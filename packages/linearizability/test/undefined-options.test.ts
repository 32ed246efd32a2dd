import { withUndefined } from '@coracle/tooling-test-support/options'
import { expect, test } from 'vitest'
import { checkLinearizability, register } from '../src/index.ts'

test('checkLinearizability uses the default for an undefined option', () => {
  const history = [{ input: { type: 'read' }, output: 'a', calledAt: 0, returnedAt: 1 }] as const
  expect(checkLinearizability(register(), history, withUndefined())).toEqual(
    checkLinearizability(register(), history),
  )
})
