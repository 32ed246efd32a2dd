import { expect, test } from 'vitest'
import { findConcurrent } from '../src/restore/concurrent.ts'

test.each([
  ['the last upload of a replaced agent', 10_011, { time: 9_000 }, 1],
  ['a much later file', 12_001, { time: 9_000 }, 2],
  ['a renewed heartbeat', 9_000, { time: 10_011 }, 2],
  ['a file of a release without heartbeats', 10_011, null, 2],
])('counts the concurrent timelines after %s', (_, time, heartbeat, count) => {
  const timelines = [{ began: 0, last: { time }, heartbeat }, { began: 10_000 }]
  expect(findConcurrent(timelines as never)).toHaveLength(count)
})
