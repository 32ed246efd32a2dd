import { expect, test } from 'vitest'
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
    coracle_kv_watchers: 1,
  })
})
