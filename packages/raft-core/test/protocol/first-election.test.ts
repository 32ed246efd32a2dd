import { expect, test } from 'vitest'
import { Cluster, from, ofType } from '../support/cluster.ts'
import { preVote, voters } from '../support/messages.ts'
import { Server, server } from '../support/server.ts'

const IDS = ['a', 'b', 'c']
const membership = voters(...IDS)

/** Returns a new cluster whose members have replied to each other's probes. */
function probed(ids = IDS, prepare: (cluster: Cluster) => void = () => {}): Cluster {
  const cluster = new Cluster(ids)
  prepare(cluster)
  for (const id of ids) cluster.at(id).input((raft) => raft.probeInitialMembers())
  cluster.stabilize()
  return cluster
}

const leaders = ({ servers }: Cluster): string[] =>
  [...servers.values()]
    .filter(({ raft }) => raft.role === 'leader')
    .map(({ id, raft }) => `${id} at ${raft.term}`)

test.each([
  ['ab', 'a'],
  ['ed', 'd'],
  ['abcde', 'a'],
])('if %s campaign at the same time, %s wins the first election', (candidates, winner) => {
  const cluster = probed(['a', 'b', 'c', 'd', 'e'])
  for (const id of candidates) cluster.campaign(id)
  cluster.stabilize()
  expect(leaders(cluster)).toEqual([`${winner} at 2`])
})

test('a pre-candidate does not give way to a member that has granted its request', () => {
  const cluster = probed()
  cluster.campaign('b')
  cluster.deliver(from('b'))
  cluster.deliver(from('a'))
  cluster.campaign('a')
  cluster.deliver(from('a'))
  cluster.stabilize()
  expect(leaders(cluster)).toEqual(['b at 2'])
})

test('a pre-candidate that cannot reach every member gives way', () => {
  const cluster = probed(IDS, (created) => created.cut(['a', 'b']))
  for (const id of IDS) {
    cluster.campaign(id)
    cluster.stabilize()
  }
  expect(leaders(cluster)).toEqual(['c at 2'])
})

test('a pre-candidate gives way once its campaign has lasted an election timeout', () => {
  const a = new Server({ membership, random: () => 0.9 })
  const request = (id: string) => preVote({ from: id, term: 1, last: [1, 1] })
  a.receive(request('b'), request('c'))
  a.input((raft) => raft.campaign())
  a.tick(9)
  expect(a.receive(request('b'))).toMatchObject([{ granted: false }])
  a.tick()
  expect(a.receive(request('b'))).toMatchObject([{ granted: true }])
  expect(a.raft.role).toBe('follower')
})

test('a pre-candidate does not give way to a probe', () => {
  const cluster = new Cluster(IDS)
  cluster.campaign('c')
  cluster.at('a').input((raft) => raft.probeInitialMembers())
  cluster.deliver((message) => from('a')(message) && ofType('pre-vote')(message))
  cluster.stabilize()
  expect(leaders(cluster)).toEqual(['c at 2'])
})

test('a pre-candidate that has missed the first commit does not block a member that has not', () => {
  const a = server({ terms: [2], commit: 1 })
  a.input((raft) => raft.campaign())
  const request = { ...preVote({ from: 'b', term: 2, last: [2, 2] }), clusterId: 1 }
  expect(a.receive(request)).toMatchObject([{ granted: true }])
})
