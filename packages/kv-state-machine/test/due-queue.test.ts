import { seededRandom } from '@coracle/raft-core/internal'
import { scaled } from '@coracle/tooling-vitest/long'
import { expect, test } from 'vitest'
import { dueQueue } from '../src/maintenance/due-queue.ts'

test('DueQueue matches a sorted-list model under random updates and deletes', () => {
  for (let seed = 1; seed <= scaled(10, 50); seed++) {
    const roll = seededRandom(seed)
    const queue = dueQueue()
    const model = new Map<bigint, number>()
    for (let step = 0; step < 400; step++) {
      const id = BigInt(roll(20))
      const kind = roll(10)
      // Due times are unique, so the order is deterministic.
      if (kind < 6) {
        const due = roll(1_000) + step / 1_000
        queue.set(id, due)
        model.set(id, due)
      } else if (kind < 8) {
        queue.delete(id)
        model.delete(id)
      } else {
        const now = roll(500)
        const [first] = [...model].filter(([, due]) => due <= now).sort((a, b) => a[1] - b[1])
        expect(queue.takeDue(now)).toBe(first?.[0] ?? null)
        if (first !== undefined) model.delete(first[0])
      }
      expect(queue.size).toBe(model.size)
    }
  }
})

test('a cleared queue is empty', () => {
  const queue = dueQueue()
  queue.set(1n, 1)
  queue.clear()
  expect(queue.takeDue(Infinity)).toBeNull()
  expect(queue.size).toBe(0)
})
