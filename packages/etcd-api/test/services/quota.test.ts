/**
 * Tests that a member raises an alarm when it exceeds its quota, even if another member accepted
 * the writes.
 */
import { until } from '@coracle/tooling-test-support'
import { LONG } from '@coracle/tooling-vitest/long'
import { expect, test } from 'vitest'
import { type RawClient, startHarness, text } from '../support/harness.ts'
import { startRealCluster } from '../support/real-cluster.ts'
import { valuesAt } from '../support/scrape.ts'

const MEGABYTE = 2 ** 20
const FULL = { code: 8, details: 'etcdserver: mvcc: database space exceeded' }

const put = (client: RawClient): Promise<unknown> =>
  client.call('KV/Put', { key: text('a'), value: new Uint8Array(MEGABYTE) })

const activeAlarms = async ({ client }: { readonly client: RawClient }): Promise<unknown> =>
  (await client.call('Maintenance/Alarm', {}))['alarms'] ?? []

test('a member raises NOSPACE when replicated writes exceed its own quota', LONG, async () => {
  await using cluster = await startRealCluster(({ id }) => ({
    limits: { quotaBackendBytes: id === 'a' ? 0 : 2 * MEGABYTE },
  }))
  const [roomy, ...small] = cluster.members
  const { client } = roomy!
  const alarmed = small.map(({ id }) => ({ memberID: Number(`0x${id}`), alarm: 1 }))
  await put(client)
  expect(await activeAlarms(roomy!)).toEqual([])
  await put(client)
  await until(() => roomy!.stateMachine.alarms().length === 2)
  for (const member of cluster.members) expect(await activeAlarms(member)).toEqual(alarmed)
  await expect(put(client)).rejects.toMatchObject(FULL)

  // Alarms are cleared individually, and are raised again on the next put unless space is freed.
  await client.call('Maintenance/Alarm', { action: 2, ...alarmed[0] })
  await expect(put(client)).rejects.toMatchObject(FULL)
  await client.call('Maintenance/Alarm', { action: 2, ...alarmed[1] })
  await put(client)
  await until(() => roomy!.stateMachine.alarms().length === 2)
})

test('reports an unlimited quota as -1', async () => {
  await using harness = await startHarness({ limits: { quotaBackendBytes: 0 } })
  expect(await valuesAt(harness.address, 'etcd_server_quota_backend_bytes')).toEqual([-1])
  expect(await harness.client.call('Maintenance/Status')).toMatchObject({ dbSizeQuota: -1 })
})
