/** Write restrictions on a migration target. */
import { afterEach, beforeEach, expect, test } from 'vitest'
import { startWithAuth } from '../support/guarded.ts'
import { type Harness, startHarness, text } from '../support/harness.ts'

let harness: Harness
beforeEach(async () => {
  harness = await startHarness()
})
afterEach(() => harness[Symbol.asyncDispose]())

const follow = (following: boolean): Promise<object> =>
  harness.client.call('Migration/Follow', { following })

const WRITES: readonly (readonly [method: string, request: object])[] = [
  ['KV/Put', { key: text('a') }],
  ['KV/DeleteRange', { key: text('a') }],
  ['KV/Txn', { success: [{ request_put: { key: text('a') } }] }],
  ['KV/Compact', { revision: 1 }],
  ['Lease/LeaseGrant', { TTL: 60 }],
  ['Lease/LeaseRevoke', { ID: 1 }],
]

test('a migration target accepts writes only from the migration tool', async () => {
  await harness.client.call('Lease/LeaseGrant', { TTL: 60, ID: 1 })
  await follow(true)
  for (const [method, request] of WRITES)
    await expect(harness.client.call(method, request)).rejects.toMatchObject({
      code: 14,
      details: expect.stringContaining('follows another one'),
    })
  const metadata = { 'coracle-migration': 'true' }
  await harness.client.call('KV/Put', { key: text('a') }, { metadata })
  expect(await harness.client.call('KV/Range', { key: text('a') })).toMatchObject({ count: 1 })
  expect(await harness.client.call('Cluster/MemberList')).toMatchObject({ members: [{}] })
  await follow(false)
  for (const [method, request] of WRITES) await harness.client.call(method, request)
})

test('requires root for migration writes when authentication is enabled', async () => {
  await using guarded = await startWithAuth()
  await guarded.manage('Migration/Follow', { following: true })
  const putAs = (token: string): Promise<object> =>
    guarded.client.call(
      'KV/Put',
      { key: text('k') },
      { metadata: { token, 'coracle-migration': 'true' } },
    )
  await expect(putAs(guarded.tokens.ann)).rejects.toThrow('follows another one')
  expect(await putAs(guarded.tokens.root)).toMatchObject({ header: { revision: 2 } })
})
