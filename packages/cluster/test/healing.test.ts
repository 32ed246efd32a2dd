import type { NodeStatus } from '@coracle/raft-core'
import { expect, test } from 'vitest'
import { resolveSettings } from '../src/options.ts'
import { nextRepair } from '../src/protocol/healing.ts'

const policy = resolveSettings({ location: '.', address: 'a' })

/** Leader a has voter b, and a learner that has caught up: one voter is missing. */
function statusWith(learnerAt: string, silentTicksOfB: number): NodeStatus {
  const addresses = Object.entries({ a: 'a', b: 'b', c: learnerAt })
  const progress = { matchIndex: 9, snapshot: null }
  return {
    id: 'a',
    lastIndex: 9,
    membershipIndex: 5,
    membership: { voters: ['a', 'b'], peers: addresses.map(([id, address]) => ({ id, address })) },
    peers: [
      { ...progress, id: 'b', part: 'voter', silentTicks: silentTicksOfB },
      { ...progress, id: 'c', part: 'learner', silentTicks: 0 },
    ],
  } as unknown as NodeStatus
}

test('a learner at the address of a voter gets its vote, never a second one', () => {
  const promotion = { type: 'promote-learner', id: 'c' }
  expect(nextRepair(statusWith('c', 0), policy)).toEqual([promotion])
  expect(nextRepair(statusWith('b', 0), policy)).toEqual([])
  expect(nextRepair(statusWith('b', 10), policy)).toEqual([promotion, { type: 'remove', id: 'b' }])
})
