/** Message sequences that the simulations do not produce. */
import { expect, test } from 'vitest'
import { encodeClusterId } from '../../src/codec/records.ts'
import {
  appendEntries,
  commands,
  membershipEntry,
  only,
  otherCluster,
  preVoteReply,
  requestVote,
  voters,
} from '../support/messages.ts'
import { founded, Server, server } from '../support/server.ts'

test('a message that is addressed to another node is ignored', () => {
  const a = founded({ term: 2 })
  const request = requestVote({ from: 'b', term: 3, last: [2, 9] })
  expect(a.receive({ ...request, to: 'c' })).toEqual([])
  expect(a.raft.term).toBe(2)
  expect(a.receive(request)).toMatchObject([{ type: 'request-vote-reply', granted: true }])
})

test.each([
  { learns: false, role: 'candidate' },
  { learns: true, role: 'pre-candidate' },
])(
  'a first election stops if the node learns of an existing cluster meanwhile ($learns)',
  ({ learns, role }) => {
    const a = new Server({ membership: voters('a', 'b', 'c') })
    while (a.raft.role === 'follower') a.tick()
    const { term } = a.raft
    a.receive(preVoteReply({ from: 'c', term }))
    if (learns) a.receive(otherCluster({ from: 'c', term, clusterId: 7 }))
    a.receive(preVoteReply({ from: 'b', term }))
    expect(a.raft.role).toBe(role)
  },
)

test("a node acknowledges the leader's first entry only after writing it over its own", () => {
  const a = new Server({ membership: voters('a', 'x', 'y'), slowDisk: true })
  const entries = [membershipEntry(1, 1, voters('b', 'c'))]
  a.receive(appendEntries({ from: 'b', term: 1, prev: [0, 0], entries }))
  expect(only(a.persist(), 'append-entries-reply')).toEqual([])
  expect(only(a.persist(), 'append-entries-reply')).toMatchObject([{ accepted: true, index: 1 }])
  expect(new Server({ disk: a.disk }).raft.membership.voters).toEqual(['b', 'c'])
})

test('a cluster id is forgotten when its entry is overwritten', () => {
  const a = server({ terms: [] })
  const data = encodeClusterId(7)
  const prev = [1, 1] as const
  a.receive(
    appendEntries({
      from: 'b',
      term: 2,
      prev,
      entries: [{ index: 2, term: 2, type: 'no-op', data }],
    }),
  )
  a.receive(appendEntries({ from: 'c', term: 3, prev, entries: commands(2, 3), commit: 2 }))
  expect(a.raft.commitIndex).toBe(2)
  expect(a.raft.clusterId).toBeNull()
})
