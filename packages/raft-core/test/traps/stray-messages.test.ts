/** Message sequences that the simulations do not produce. */
import { expect, test } from 'vitest'
import { otherCluster, preVoteReply, requestVote, voters } from '../support/messages.ts'
import { Server, server } from '../support/server.ts'

test('a message that is addressed to another node is ignored', () => {
  const a = server({ term: 2 })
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
    if (learns) a.receive(otherCluster({ from: 'c', term, clusterId: 7 }))
    a.receive(preVoteReply({ from: 'b', term }))
    expect(a.raft.role).toBe(role)
  },
)
