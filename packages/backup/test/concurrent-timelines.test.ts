import { expect, test } from 'vitest'
import { findConcurrent } from '../src/restore/concurrent.ts'

test.each([
  ['the last upload of a replaced agent', 10_011, { time: 9_000 }, 1, 1],
  ['a much later file', 12_001, { time: 9_000 }, 1, 2],
  ['a renewed heartbeat', 9_000, { time: 10_011 }, 0, 2],
  ['a file of a release without heartbeats', 10_011, null, undefined, 2],
  ['a late first upload of a failed agent', 60_000, null, 0, 1],
  ['a file of an agent that cannot write heartbeats', 10_011, null, 1, 2],
])('counts the concurrent timelines after %s', async (_, time, heartbeat, fullRevision, count) => {
  const reader = { archive: { readHeader: async () => ({ fullRevision }) } }
  const timelines = [{ began: 0, last: { time }, heartbeat }, { began: 10_000 }]
  expect(await findConcurrent(reader as never, timelines as never)).toHaveLength(count)
})
