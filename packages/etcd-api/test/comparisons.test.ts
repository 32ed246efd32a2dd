import { Code } from '@coracle/etcd-client'
import { expect, test } from 'vitest'
import { startCluster } from '../src/index.ts'

test('a member that is cut off does not answer a transaction that only compares', async () => {
  await using cluster = await startCluster({ members: 3 })
  const leader = await cluster.leader()
  const follower = cluster.members.find((member) => member !== leader)!
  const { revision } = await follower.client.put('lock', '')
  const held = { compare: [{ key: 'lock', createRevision: revision }] }
  expect(await follower.client.txn(held)).toMatchObject({ succeeded: true, answers: [] })

  await cluster.partition([follower])
  await leader.client.delete('lock')
  // As in the time before the member notices that it has no leader.
  const unaware = { timeoutMs: 100, metadata: { hasleader: 'false' } }
  await expect(follower.client.txn(held, unaware)).rejects.toMatchObject({
    code: expect.toBeOneOf([Code.DEADLINE_EXCEEDED, Code.UNAVAILABLE]),
    outcome: 'not-applied',
  })
  expect(await leader.client.txn(held)).toMatchObject({
    succeeded: false,
    answers: [],
    results: [],
  })
})
