import { expect, test } from 'vitest'
import { Link } from '../src/network/link.ts'

test('control messages bypass queued bulk messages but share their bandwidth', () => {
  const link = new Link()
  expect(link.transmit('bulk', 0, 1_000)).toBe(1_000)
  expect(link.transmit('control', 10, 5)).toBe(15)
  expect(link.transmit('bulk', 10, 1)).toBe(1_006)
  expect(link.transmit('bulk', 2_000, 1)).toBe(2_001)
})
