import { formatMetrics } from '@coracle/raft-core'
import { expect, test, vi } from 'vitest'
import { startCluster } from './kv-cluster.ts'

test("a store adds its size, quota, keys, leases and watchers to the node's metrics", async () => {
  const { kv, stateMachine } = await startCluster({ quotaBackendBytes: 1e6 })
  for (const key of 'abc') await kv.put(key, 'value')
  for (const ttl of [60, 70]) await kv.leases.grant(ttl)
  await kv.watch('a', { startRevision: 1 }).next()
  const values = kv.metrics().map(({ name, samples }) => [name, samples[0]?.value])
  expect(Object.fromEntries(values)).toMatchObject({
    coracle_raft_proposals_committed_total: 5,
    coracle_kv_size_bytes: stateMachine.sizeInUse,
    coracle_kv_quota_bytes: 1e6,
    coracle_kv_keys: 3,
    coracle_kv_leases: 2,
    coracle_kv_lease_expiry_lag_seconds: 0,
    coracle_kv_watchers: 1,
  })
})

test('the metrics count leases without listing them', async () => {
  const { kv, stateMachine } = await startCluster()
  await kv.leases.grant(60)
  const leases = vi.spyOn(stateMachine, 'leases')
  expect(formatMetrics(kv.metrics())).toContain('coracle_kv_leases 1\n')
  expect(leases).not.toHaveBeenCalled()
})

test.each([
  ['overload', { maxPendingProposals: 5 }],
  ['quota', { quotaBackendBytes: 5_000 }],
])('the metrics count the writes that are rejected because of %s', async (reason, options) => {
  const { kv } = await startCluster(options)
  const puts = Array.from({ length: 20 }, () => kv.put('key', 'x'.repeat(500)))
  const { length } = (await Promise.allSettled(puts)).filter(({ status }) => status === 'rejected')
  expect(length).toBeGreaterThan(0)
  expect(formatMetrics(kv.metrics())).toContain(`rejected_total{reason="${reason}"} ${length}\n`)
})

test('a store warns once when it approaches its quota', async () => {
  const onWarning = vi.fn()
  const { kv } = await startCluster({ quotaBackendBytes: 100_000, onWarning })
  for (const key of 'ab') await kv.put(key, 'x'.repeat(41_000))
  expect(onWarning).not.toHaveBeenCalled()
  for (const key of 'cd') await kv.put(key, 'x')
  expect(onWarning.mock.calls).toEqual([
    [expect.stringContaining('82% of its quota'), 'QUOTA_NEARLY_FULL'],
  ])
})
