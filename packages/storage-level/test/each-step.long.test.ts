import { describe } from 'vitest'
import { testEachStep } from './each-step.ts'

describe('after any crash', () => {
  testEachStep('crash')
})
