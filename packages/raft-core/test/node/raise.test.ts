import { expect, test } from 'vitest'
import { raiseTo } from '../../src/node/offline/raise.ts'

test("a restored counter takes the clock's value only if that is higher than the backup's", () => {
  expect(raiseTo(501, 500, undefined)).toBe(501)
  for (const byClock of [499, 500]) expect(raiseTo(byClock, 500, undefined)).toBeGreaterThan(500)
})
