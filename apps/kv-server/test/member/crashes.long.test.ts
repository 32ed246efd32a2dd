/** Tests clusters of member processes after a crash. */
import { etcdClient } from '@coracle/etcd-client'
import { expect, test } from 'vitest'
import { expectAllHold, startCluster } from '../support/members.ts'

test('a member serves a serializable request without a quorum', async () => {
  await using cluster = await startCluster({ size: 2 })
  const [first, second] = cluster.members
  await second!.kill()
  await using etcd = etcdClient({ endpoints: first!.address, retry: false })
  expect((await etcd.members.list({ serializable: true })).members).toHaveLength(2)
})

test('members connect over gRPC and recover from a crash', async () => {
  await using cluster = await startCluster({ flags: ['--peer-transport=grpc'] })
  const { members } = cluster
  const wanted = new Map<string, string>()
  for (const { client, plan } of members) {
    await client.put(`grpc/${plan.name}`, plan.name)
    wanted.set(`grpc/${plan.name}`, plan.name)
  }
  const leader = await cluster.leader()
  await leader.kill()
  expect(await cluster.leader()).not.toBe(leader)
  await leader.restart()
  await expectAllHold(members, 'grpc/', wanted)
})
