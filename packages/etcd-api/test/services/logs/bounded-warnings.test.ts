import { setImmediate } from 'node:timers/promises'
import { expect, test, vi } from 'vitest'
import { BoundedWarnings } from '../../../src/services/logs/bounded-warnings.ts'

test('handles a rejected promise from the warning logger', async () => {
  const rejected = Promise.reject(new Error('full'))
  const handle = vi.spyOn(rejected, 'catch')
  const warn = (): unknown => rejected
  new BoundedWarnings({ warn }, 'slow').add(0, 1, () => ({}))
  await setImmediate()
  expect(handle).toHaveBeenCalledOnce()
})
