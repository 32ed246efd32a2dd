/** Compatibility with etcd ecosystem tools. */
import { expect, test } from 'vitest'
import { startHarness, text } from '../support/harness.ts'
import { http } from '../support/http-client.ts'
import { valuesAt } from '../support/scrape.ts'

const SIZE = 'etcd_mvcc_db_total_size_in_bytes'
const IN_USE = 'etcd_mvcc_db_total_size_in_use_in_bytes'

test('reports a non-zero size for an empty store', async () => {
  await using harness = await startHarness()
  const status = await harness.client.call('Maintenance/Status')
  expect(status).toMatchObject({ dbSize: 4_096, dbSizeInUse: 4_096 })
  expect(await valuesAt(harness.address, SIZE, IN_USE)).toEqual([4_096, 4_096])
})

test.each([3, 60, 300])(
  'reports no unused space after %i overwrites and a defragmentation',
  async (count) => {
    await using harness = await startHarness()
    const { client, stateMachine } = harness
    const value = new Uint8Array(5_000)
    for (let i = 0; i < count; i++) await client.call('KV/Put', { key: text(`k${i % 2}`), value })
    await client.call('KV/Compact', { revision: stateMachine.revision, physical: true })
    await client.call('Maintenance/Defragment')
    const { dbSize, dbSizeInUse } = await client.call('Maintenance/Status')
    expect(dbSizeInUse).toBeGreaterThan(10_000)
    expect(dbSize).toBe(dbSizeInUse)
  },
)

test('/debug/vars reports the Raft status', async () => {
  await using harness = await startHarness()
  const id = '8e9e05c52164694d'
  expect(JSON.parse((await http(harness.address, '/debug/vars')).body)).toMatchObject({
    file_descriptor_limit: expect.any(Number),
    'raft.status': { id, lead: id, raftState: 'StateLeader' },
  })
})

test('request durations are labelled by type and outcome', async () => {
  await using harness = await startHarness({ metricsDetail: 'extensive' })
  const { client, address } = harness
  const key = text('k')
  await client.call('KV/Txn', { success: [{ request_put: { key } }] })
  await client.call('KV/Txn', { success: [{ request_range: { key } }] })
  await expect(client.call('KV/Range', { key, revision: 9 })).rejects.toThrow('future revision')
  const { body } = await http(address, '/metrics')
  expect(body.match(/(?<=^etcd_server_request_duration_seconds_count).*/gm)?.toSorted()).toEqual([
    '{success="false",type="Range"} 1',
    '{success="true",type="ReadonlyTxn"} 1',
    '{success="true",type="Txn"} 1',
  ])
  const txn = 'grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary"'
  expect(body).toContain(`\ngrpc_server_handled_total{grpc_code="OK",${txn}} 2\n`)
  expect(body).toContain(`\ngrpc_server_handling_seconds_bucket{${txn},le="+Inf"} 2\n`)
})
