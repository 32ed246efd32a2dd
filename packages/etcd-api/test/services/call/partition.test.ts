import { Code } from '@coracle/etcd-client'
import { expect, test } from 'vitest'
import { startCluster } from '../../../src/index.ts'

/** Disables the "no leader" check, to simulate a member that has not yet noticed the partition. */
const UNAWARE = { timeoutMs: 100, metadata: { hasleader: 'false' } }
const UNANSWERED = {
  code: expect.toBeOneOf([Code.DEADLINE_EXCEEDED, Code.UNAVAILABLE]),
  outcome: 'not-applied',
}

test('a partitioned member does not serve linearizable reads or evaluate transaction conditions', async () => {
  await using cluster = await startCluster({ members: 3 })
  const leader = await cluster.leader()
  const follower = cluster.members.find((member) => member !== leader)!
  const { revision } = await follower.client.put('lock', '')
  const held = { compare: [{ key: 'lock', createRevision: revision }] }
  expect(await follower.client.txn(held)).toMatchObject({ succeeded: true, answers: [] })

  await cluster.partition([follower])
  await leader.client.delete('lock')
  await expect(follower.client.txn(held, UNAWARE)).rejects.toMatchObject(UNANSWERED)
  await expect(follower.client.get('lock', UNAWARE)).rejects.toMatchObject(UNANSWERED)
  expect(await leader.client.txn(held)).toMatchObject({
    succeeded: false,
    answers: [],
    results: [],
  })
})
