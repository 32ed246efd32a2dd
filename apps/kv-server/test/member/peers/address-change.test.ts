import { bootstrapMembership, type NodeStatus, systemEnvironment } from '@coracle/raft-core'
import { expect, test } from 'vitest'
import { waitForAddressCommit } from '../../../src/member/peers/address-change.ts'

test.each([
  ['the update commits later', 5, 5, new Promise<null>(() => {}), true],
  ['the node stops first', 4, 5, Promise.resolve(null), false],
  ["the update is not on the member's disk", 5, 4, Promise.resolve(null), false],
])(
  'reports whether a peer address update was committed: %s',
  async (_, commitIndex, durableIndex, stopped, expected) => {
    const membership = bootstrapMembership([{ id: 'a', address: 'new' }])
    const status = { membership, membershipIndex: 5, commitIndex: 4, durableIndex }
    const moved = waitForAddressCommit(
      { id: 'a', status: () => status as NodeStatus, stopped },
      'new',
      systemEnvironment(),
    )
    status.commitIndex = commitIndex
    expect(await moved).toBe(expected)
  },
)
