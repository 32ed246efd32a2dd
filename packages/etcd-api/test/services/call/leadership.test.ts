import { bootstrapMembership, type NodeStatus } from '@coracle/raft-core'
import { kvStateMachine } from '@coracle/kv-state-machine'
import { expect, test } from 'vitest'
import { followLeadership } from '../../../src/services/call/leadership.ts'
import { fakeNode } from '../../support/fake-node.ts'

/** Status updates come from both requests and a watch, so they can arrive out of order. */
test('ignores a stale status from an earlier term', async () => {
  const membership = bootstrapMembership(['a', 'b'].map((id) => ({ id, address: '' })))
  const node = fakeNode(kvStateMachine(), 'a', membership)
  await using leadership = followLeadership(node, { now: () => 0 }, 1_000)
  const status: NodeStatus = { ...node.status(), term: 5, leader: 'b' }
  leadership.observe(status)
  const { changes } = leadership
  leadership.observe({ ...status, term: 4, leader: 'a' })
  expect(leadership).toMatchObject({ leader: 'b', changes })
  expect(leadership.recentChanges[0]?.term).toBe(5)
})
