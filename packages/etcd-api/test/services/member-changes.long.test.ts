/** Membership changes never cause quorum loss. */
import { encodeCommand } from '@coracle/kv-state-machine'
import type { Membership } from '@coracle/raft-core'
import { eventually, until } from '@coracle/tooling-test-support'
import { describe, expect, test } from 'vitest'
import { text, wireId } from '../support/harness.ts'
import { type RealCluster, type RealMember, startRealCluster } from '../support/real-cluster.ts'

const UNHEALTHY = 'etcdserver: unhealthy cluster'
const ALL = ['a', 'b', 'c', 'd', 'e']

/** A cluster whose members have published their attributes. */
async function started(size: number, strictReconfigCheck = true): Promise<RealCluster> {
  const cluster = await startRealCluster(
    { cluster: { id: 1n, strictReconfigCheck, maxLearners: 3 } },
    // As in the server, which adds voters directly.
    { ids: ALL.slice(0, size), foundsWithMajority: true },
  )
  for (const { id, node } of cluster.members)
    await node.propose(
      encodeCommand({ type: 'publish-member', request: { id, name: id, clientUrls: [] } }),
    )
  return cluster
}

/** Stops the given number of followers, and returns immediately, before the leader can notice. */
async function without(cluster: RealCluster, gone: number): Promise<RealMember> {
  for (const { id } of cluster.followers.slice(0, gone)) await cluster.stop(id)
  return cluster.leader
}

let added = 0

/** Returns the id of the new member. */
async function add({ client }: RealMember, isLearner = false): Promise<string> {
  const peerURLs = [`http://new${++added}:1`]
  const { member } = await client.call('Cluster/MemberAdd', { peerURLs, isLearner })
  return BigInt((member as { ID: number | bigint }).ID).toString(16)
}

async function call({ client }: RealMember, method: string, id: string): Promise<void> {
  await client.call(`Cluster/${method}`, { ID: wireId(BigInt(`0x${id}`)) })
}

async function expectWrites({ client }: RealMember): Promise<void> {
  await client.call('KV/Put', { key: text('a'), value: text('1') })
}

// Run concurrently, because each rejection takes two election timeouts.
describe.concurrent('adding a voter', () => {
  test.each([
    [3, 1],
    [5, 2],
  ])(
    'adding a voter is rejected if it would cause quorum loss (voters: %i, failed: %i)',
    async (size, gone) => {
      await using cluster = await started(size)
      const leader = await without(cluster, gone)
      await expect(add(leader)).rejects.toThrow(UNHEALTHY)
      await expectWrites(leader)
    },
  )

  test.each([
    [4, 1],
    [5, 1],
  ])(
    'adding a voter succeeds if enough members are healthy (voters: %i, failed: %i)',
    async (size, gone) => {
      await using cluster = await started(size)
      const leader = await without(cluster, gone)
      await add(leader)
      await expectWrites(leader)
    },
  )

  test('a voter that was added but never started does not count as healthy', async () => {
    await using cluster = await started(4)
    const leader = await without(cluster, 1)
    await add(leader)
    await expect(add(leader)).rejects.toThrow(UNHEALTHY)
    await expectWrites(leader)
  })

  test('a voter can be added to a single-member cluster', async () => {
    await using cluster = await started(1)
    expect(await add(cluster.leader)).not.toBe('')
  })

  test('disabling strictReconfigCheck allows an unsafe voter addition', async () => {
    await using cluster = await started(3, false)
    expect(await add(await without(cluster, 1))).not.toBe('')
  })
})

describe.concurrent('removing a voter', () => {
  test('a healthy voter cannot be removed if that would cause quorum loss', async () => {
    await using cluster = await started(3)
    const leader = await without(cluster, 1)
    const [other] = cluster.followers
    for (const id of [leader.id, other?.id ?? ''])
      await expect(call(leader, 'MemberRemove', id)).rejects.toThrow(UNHEALTHY)
    await expectWrites(leader)
  })

  test('a failed voter can be removed and replaced', async () => {
    await using cluster = await started(3)
    const [dead] = cluster.followers
    const leader = await without(cluster, 1)
    await call(leader, 'MemberRemove', dead?.id ?? '')
    await cluster.join(await add(leader))
    await expectWrites(leader)
  })
})

describe.concurrent('a learner', () => {
  test('a learner can be added and removed while a voter is down', async () => {
    await using cluster = await started(3)
    const leader = await without(cluster, 1)
    await call(leader, 'MemberRemove', await add(leader, true))
    await expectWrites(leader)
  })

  test('a healthy learner can be promoted while a voter is down', async () => {
    await using cluster = await started(3)
    const id = await add(cluster.leader, true)
    const learner = await cluster.join(id)
    const leader = await without(cluster, 1)
    await caughtUp(leader, learner)
    await call(leader, 'MemberPromote', id)
    await expectWrites(leader)
  })

  test('a learner that has just failed is not promoted', async () => {
    await using cluster = await started(3)
    const id = await add(cluster.leader, true)
    await caughtUp(cluster.leader, await cluster.join(id))
    await cluster.stop(id)
    const leader = await without(cluster, 1)
    await expect(call(leader, 'MemberPromote', id)).rejects.toThrow(UNHEALTHY)
    await expectWrites(leader)
  })
})

describe.concurrent('a learner added with auto-promotion', () => {
  async function addWithPromotion({ client }: RealMember): Promise<string> {
    const request = { peerURLs: [`http://new${++added}:1`] }
    const { member } = await client.call('Cluster/MemberAddWithPromotion', request)
    expect(member).toMatchObject({ isLearner: true })
    return BigInt((member as { ID: number | bigint }).ID).toString(16)
  }

  async function start(cluster: RealCluster, id: string): Promise<void> {
    const { node } = await cluster.join(id)
    const request = { id, name: id, clientUrls: [] }
    await node.propose(encodeCommand({ type: 'publish-member', request }))
  }

  test('automatic promotion still works after a leader change', async () => {
    await using cluster = await started(3)
    const plain = await add(cluster.leader, true)
    await start(cluster, plain)
    const absent = await addWithPromotion(cluster.leader)
    const id = await addWithPromotion(cluster.leader)
    await cluster.leader.node.transferLeadership()
    await start(cluster, id)
    const membership = (): Membership => cluster.members[0]!.node.status().membership
    await until(() => membership().voters.includes(id))
    expect(membership().learners).toEqual([plain, absent].sort())
  })
})

/** Waits until the leader reports the learner as caught up. */
function caughtUp({ node }: RealMember, learner: RealMember): Promise<unknown> {
  return until(() => {
    const { peers, lastIndex } = node.status()
    return peers.some(({ id, matchIndex }) => id === learner.id && matchIndex >= lastIndex)
  })
}

test.each([false, true])('a cluster of default nodes grows (learner: %s)', async (isLearner) => {
  await using cluster = await startRealCluster({}, { ids: ['a'] })
  const { leader } = cluster
  const id = await add(leader, isLearner)
  await cluster.join(id)
  if (isLearner) await eventually(() => call(leader, 'MemberPromote', id))
  await until('it votes', () => leader.node.status().membership.voters.includes(id))
  await expect(expectWrites(leader)).resolves.toBeUndefined()
})
