import { expect, test } from 'vitest'
import { LeaseCopies } from '../src/follow/leases.ts'
import type { Revision } from '../src/follow/revisions.ts'
import type { Source } from '../src/follow/source.ts'

/** Replicates lease 7 with a 5 s TTL, then simulates reuse of its ID with a 60 s TTL. */
async function afterRegrant(list: () => Promise<bigint[]>): Promise<LeaseCopies> {
  const client = { leases: { list }, raw: { call: async () => ({ grantedTTL: 60, keys: [] }) } }
  const copies = new LeaseCopies({ client } as unknown as Source)
  copies.applied({ granted: [{ id: 7n, ttl: 5 }] })
  const put = { number: 2, events: [{ kv: { lease: 7 } }], bytes: 0 } as unknown as Revision
  expect(await copies.neededBy([put])).toEqual([])
  return copies
}

test('detects a changed lease TTL after retrying a failed poll', async () => {
  let isDown = true
  const copies = await afterRegrant(async () => {
    if (isDown) throw new Error('no leader')
    return [7n]
  })
  await expect(copies.survey()).rejects.toThrow('no leader')
  isDown = false
  expect((await copies.survey()).granted).toEqual([{ id: 7n, ttl: 60 }])
})

test('does not revoke a lease that was used during the poll', async () => {
  const copies = await afterRegrant(async () => [])
  const batch = await copies.survey()
  expect(copies.withoutReused(batch).ended).toEqual([7n])
  await copies.neededBy([{ events: [{ kv: { lease: 7 } }] } as unknown as Revision])
  expect(copies.withoutReused(batch).ended).toEqual([])
})

test('resends a changed TTL until the target has applied it', async () => {
  const copies = await afterRegrant(async () => [7n])
  await copies.survey()
  expect((await copies.survey()).granted).toEqual([{ id: 7n, ttl: 60 }])
  copies.surveyApplied()
  expect((await copies.survey()).granted).toEqual([])
})
