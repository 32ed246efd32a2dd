import { collectGarbage } from '@coracle/tooling-test-support'
import { expect, test } from 'vitest'
import { RoundRobin } from '../src/watch/round-robin.ts'

test('RoundRobin preserves order and does not leak memory as items are added and removed', () => {
  const members = new RoundRobin<string | number>()
  for (const member of 'abc') members.add(member)
  members.next()
  collectGarbage()
  const before = process.memoryUsage().heapUsed
  for (let count = 0; count < 1_000_000; count++) {
    members.add(count)
    members.delete(count)
  }
  collectGarbage()
  expect(process.memoryUsage().heapUsed - before).toBeLessThan(10 << 20)
  expect([members.next(), members.next(), members.next()]).toEqual(['b', 'c', 'a'])
})
