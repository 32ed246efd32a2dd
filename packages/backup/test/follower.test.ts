import { expect, test, vi } from 'vitest'
import type { Copy } from '../src/follow/copy.ts'
import { Follower } from '../src/follow/follower.ts'
import { LeaseTracker } from '../src/follow/leases.ts'
import { systemClock } from '../src/base/clock.ts'
import { newServer } from './support.ts'

test('lease polling slows down after repeated slow polls, but not after one outage', async () => {
  const { client } = await newServer()
  let nowMs = 0
  const source = { client, clock: { ...systemClock, now: () => nowMs } }
  const follower = new Follower(source, { apply: async () => 1 } as unknown as Copy)
  using _ = vi.spyOn(follower, 'reached').mockResolvedValue()
  using poll = vi.spyOn(LeaseTracker.prototype, 'poll')
  const pauses: number[] = []
  for (const durationMs of [5, 5, 8_000, 5, 400, 400]) {
    poll.mockImplementation(async () => {
      nowMs += durationMs
      return { granted: [], ended: [] }
    })
    await follower.surveyLeases(new AbortController().signal)
    pauses.push(follower.surveyPauseMs)
  }
  expect(pauses).toEqual([0, 100, 100, 100, 100, 8_000])
})
