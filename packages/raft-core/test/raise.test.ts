import { expect, test } from 'vitest'
import { counterAt, raise } from '../src/node/offline/raise.ts'
import { systemEnvironment } from '../src/index.ts'
import { RECOVERY_TERM_STEP } from '../src/types.ts'

const NOW_MS = Date.parse('2026')
const environment = { ...systemEnvironment(), timeOfDay: () => NOW_MS }

test('a restore takes its term from the clock', () => {
  expect(raise(7, undefined, environment)).toBe(counterAt(NOW_MS))
})

test('a restore that directly follows another raises the term as far as a recovery does', () => {
  const last = counterAt(NOW_MS - 10)
  expect(raise(last, undefined, environment)).toBe(last + RECOVERY_TERM_STEP)
})

test('an explicit bump of the term is exact', () => {
  expect(raise(7, 3, environment)).toBe(10)
})
