/** Tests the apply and range duration metrics that etcd added in version 3.5. */
import { expect, test } from 'vitest'
import { startHarness, text } from '../../support/harness.ts'
import { http } from '../../support/http-client.ts'
import { samplesAt } from '../../support/scrape.ts'

const APPLY = 'etcd_server_apply_duration_seconds'

test('apply durations are labelled by command type and outcome', async () => {
  await using harness = await startHarness()
  const { client, address } = harness
  const count = async (op: string, success: boolean): Promise<number | undefined> =>
    (await samplesAt(address)).get(`${APPLY}_count{op="${op}",success="${success}",version="v3"}`)
  const key = text('a')
  for (let i = 0; i < 3; i++) await client.call('KV/Put', { key })
  await expect(client.call('KV/Put', { key, lease: 7 })).rejects.toThrow('lease not found')
  await client.call('KV/DeleteRange', { key })
  await client.call('KV/Txn', { success: [{ request_put: { key } }] })
  await client.call('Auth/RoleAdd', { name: 'r' })
  expect(await count('Put', true)).toBe(3)
  expect(await count('Put', false)).toBe(1)
  for (const op of ['DeleteRange', 'Txn', 'AuthRoleAdd']) expect(await count(op, true)).toBe(1)
  expect(await count('Txn', false)).toBeUndefined()
})

test('the apply duration histogram uses the same buckets as etcd', async () => {
  let now = 0
  const environment = {
    now: () => (now += 0.15),
    random: () => 0.5,
    schedule: queueMicrotask,
    every: () => () => {},
  }
  await using harness = await startHarness({ environment })
  await harness.client.call('KV/Put', { key: text('a') })
  const { body } = await http(harness.address, '/metrics')
  const buckets = [
    ...body.matchAll(/server_apply_duration_seconds_bucket\{.*le="(.*?)".*\} (\d+)/g),
  ]
  const bounds = Array.from({ length: 20 }, (_, i) => String(0.0001 * 2 ** i))
  expect(buckets.map(([, bound]) => bound)).toEqual([...bounds, '+Inf'])
  expect(buckets.map(([, , count]) => count).join('')).toBe(`0${'1'.repeat(20)}`)
  expect(body).toContain(`# TYPE ${APPLY} histogram\n`)
})

test('ranges are measured, and the time of the last compaction is reported', async () => {
  await using harness = await startHarness()
  const { client, address } = harness
  const key = text('a')
  await client.call('KV/Put', { key })
  await client.call('KV/Range', { key })
  await expect(client.call('KV/Range', { key, revision: 9 })).rejects.toThrow('future revision')
  const before = await samplesAt(address)
  const ranges = 'etcd_server_range_duration_seconds_count'
  expect(before.get(`${ranges}{success="true"}`)).toBe(1)
  expect(before.get(`${ranges}{success="false"}`)).toBe(1)
  const last = 'etcd_debugging_mvcc_db_compaction_last'
  expect(before.get(last)).toBe(0)
  await client.call('KV/Compact', { revision: 2 })
  expect((await samplesAt(address)).get(last)).toBeGreaterThan(1.7e9)
})
