import { expect, test } from 'vitest'
import { LeaseTracker } from '../src/follow/leases.ts'
import type { Revision } from '../src/follow/revisions.ts'
import type { Source } from '../src/follow/source.ts'

/** Replicates lease 7 with a 5 s TTL, then simulates reuse of its ID with a 60 s TTL. */
async function afterRegrant(list: () => Promise<bigint[]>): Promise<LeaseTracker> {
  const client = { leases: { list }, raw: { call: async () => ({ grantedTTL: 60, keys: [] }) } }
  const tracker = new LeaseTracker({ client } as unknown as Source)
  tracker.applied({ granted: [{ id: 7n, ttl: 5 }] })
  const put = { number: 2, events: [{ kv: { lease: 7 } }], bytes: 0 } as unknown as Revision
  expect(await tracker.neededBy([put])).toEqual([])
  return tracker
}

test('detects a changed lease TTL after retrying a failed poll', async () => {
  let isDown = true
  const tracker = await afterRegrant(async () => {
    if (isDown) throw new Error('no leader')
    return [7n]
  })
  await expect(tracker.poll()).rejects.toThrow('no leader')
  isDown = false
  expect((await tracker.poll()).granted).toEqual([{ id: 7n, ttl: 60 }])
})

test('does not revoke a lease that was used during the poll', async () => {
  const tracker = await afterRegrant(async () => [])
  const batch = await tracker.poll()
  expect(tracker.withoutReused(batch).ended).toEqual([7n])
  await tracker.neededBy([{ events: [{ kv: { lease: 7 } }] } as unknown as Revision])
  expect(tracker.withoutReused(batch).ended).toEqual([])
})

test('resends a changed TTL until the target has applied it', async () => {
  const tracker = await afterRegrant(async () => [7n])
  await tracker.poll()
  expect((await tracker.poll()).granted).toEqual([{ id: 7n, ttl: 60 }])
  tracker.pollApplied()
  expect((await tracker.poll()).granted).toEqual([])
})
