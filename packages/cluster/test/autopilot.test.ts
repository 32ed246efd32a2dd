import { bootstrapMembership, type MembershipChange, type RaftNode } from '@coracle/raft-core'
import { expect, test } from 'vitest'
import { Autopilot } from '../src/member/autopilot.ts'
import type { MemberContext } from '../src/member/context.ts'
import { resolveSettings } from '../src/options.ts'

test.each([
  ['voter', [{ type: 'remove', id: 'learner' }]],
  ['learner', []],
])(
  'an unresponsive learner is removed only if a voter runs at its address (reply from the %s)',
  async (replier, expected) => {
    const voters = [
      { id: 'leader', address: 'a' },
      { id: 'other', address: 'b' },
      { id: 'voter', address: 'c' },
    ]
    const peers = [...voters, { id: 'learner', address: 'c' }]
    const status = {
      id: 'leader',
      role: 'leader',
      membership: { ...bootstrapMembership(voters), peers, learners: ['learner'] },
      membershipIndex: 1,
      commitIndex: 1,
      lastIndex: 1,
      peers: peers.slice(1).map(({ id }) => {
        const silentTicks = id === 'learner' ? 100 : 0
        return { id, matchIndex: 1, silentTicks, snapshot: null }
      }),
    }
    const changes: MembershipChange[] = []
    const node = {
      status: () => status,
      changeMembership: async (next: MembershipChange[]) => changes.push(...next),
    }
    const context = {
      self: voters[0],
      presence: {},
      links: { silentMs: () => 0 },
      settings: resolveSettings({ location: '.', address: 'a', log() {} }),
      contacts: {
        send: async () => ({ state: 'member', from: { id: replier, address: 'c', process: 'p' } }),
      },
    }
    await new Autopilot(node as unknown as RaftNode, context as unknown as MemberContext).change()
    expect(changes).toEqual(expected)
  },
)
