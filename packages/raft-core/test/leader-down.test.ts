import * as fc from 'fast-check'
import { scaled } from '@coracle/tooling-vitest/long'
import { describe, expect, test } from 'vitest'
import type { NodeId } from '../src/types.ts'
import { Cluster, from, ofType, to } from './support/cluster.ts'
import { heartbeat, preVote, requestVote, voters } from './support/messages.ts'
import { founded, Server, server, type ServerOptions } from './support/server.ts'

const THREE = ['a', 'b', 'c']
const FIVE = ['a', 'b', 'c', 'd', 'e']

function ledByA(ids: readonly NodeId[], options: ServerOptions = {}): Cluster {
  const cluster = new Cluster(ids, options)
  cluster.elect('a')
  return cluster
}

function report(cluster: Cluster, ...ids: readonly NodeId[]): void {
  for (const id of ids) cluster.at(id).input((raft) => raft.peerDown('a'))
  cluster.collect()
}

/** Returns the id and term of every current leader other than node a. */
function successors({ servers }: Cluster): string[] {
  return [...servers.values()]
    .filter(({ id, raft }) => id !== 'a' && raft.role === 'leader')
    .map(({ id, raft }) => `${id} at ${raft.term}`)
}

describe('fast failover when the leader is reported down', () => {
  test.each(['b c', 'c b', 'b | c', 'c | b'])(
    'elects the lowest node id if all logs are equal (notification order: %s)',
    (order) => {
      const cluster = ledByA(THREE)
      cluster.crash('a')
      for (const ids of order.split(' | ')) {
        report(cluster, ...ids.split(' '))
        cluster.stabilize()
      }
      expect(successors(cluster)).toEqual(['b at 3'])
    },
  )

  test.each(['b c', 'b | c', 'c | b'])(
    'elects the node with the longer log (notification order: %s)',
    (order) => {
      const cluster = ledByA(THREE)
      cluster.propose('a', 'x')
      cluster.deliver(to('c'))
      cluster.drop()
      cluster.crash('a')
      for (const ids of order.split(' | ')) {
        report(cluster, ...ids.split(' '))
        cluster.stabilize()
      }
      expect(successors(cluster)).toEqual(['c at 3'])
    },
  )

  test('elects a leader despite delayed pre-vote rejections', () => {
    const cluster = ledByA(FIVE)
    cluster.crash('a')
    report(cluster, 'b')
    cluster.deliver(ofType('pre-vote'))
    report(cluster, 'c', 'd', 'e')
    cluster.stabilize()
    expect(successors(cluster)).toEqual(['b at 3'])
  })
})

describe('fast failover in a five-node cluster', () => {
  test('retries the election two ticks after a split vote', () => {
    const cluster = ledByA(FIVE)
    cluster.crash('a')
    for (const id of ['d', 'e']) cluster.at(id).input((raft) => raft.forgetLeader())
    report(cluster, 'b', 'c')
    cluster.deliver(to('d', 'e'))
    cluster.deliver(ofType('pre-vote-reply'))
    cluster.deliver((message) => from('b')(message) && to('d')(message))
    cluster.deliver((message) => from('c')(message) && to('e')(message))
    cluster.stabilize()
    cluster.tick(1)
    expect(successors(cluster)).toEqual([])
    cluster.tick(1)
    expect(successors(cluster)).toEqual(['b at 4'])
  })

  test('elects a new leader within two ticks, regardless of message order', () => {
    const survivors = FIVE.slice(1)
    const id = fc.constantFrom(...survivors)
    const steps = fc.array(fc.tuple(id, id), { minLength: 60, maxLength: 60 })
    fc.assert(
      fc.property(fc.subarray(survivors), steps, (ahead, links) => {
        const cluster = ledByA(FIVE)
        cluster.propose('a', 'x')
        cluster.deliver(to(...ahead))
        cluster.drop()
        cluster.crash('a')
        for (const [sender, receiver] of links)
          if (sender === receiver) report(cluster, sender)
          else cluster.deliver((message) => message.from === sender && message.to === receiver)
        report(cluster, ...survivors)
        cluster.stabilize()
        cluster.tick(2)
        expect(successors(cluster)).toHaveLength(1)
      }),
      { numRuns: scaled(10, 40) },
    )
  })
})

describe('a false leader-down report', () => {
  test.each([
    [THREE, ['b']],
    [FIVE, ['b', 'c']],
  ])(
    'the leader does not change if a minority wrongly considers it down (members: %j, minority: %j)',
    (ids, wrong) => {
      const cluster = ledByA(ids)
      for (let round = 0; round < 20; round++) {
        report(cluster, ...wrong)
        cluster.stabilize()
        cluster.tick(1)
      }
      for (const { raft } of cluster.servers.values())
        expect([raft.leader, raft.term]).toEqual(['a', 2])
    },
  )

  test('a follower stops treating the leader as down when it receives a heartbeat', () => {
    const cluster = ledByA(THREE)
    report(cluster, 'b')
    expect(cluster.at('b').raft.isLeaderDown).toBe(true)
    cluster.tick(1)
    expect(cluster.at('b').raft.isLeaderDown).toBe(false)
  })
})

/** Creates a follower of b in term 2. */
function follower(options: ServerOptions = {}) {
  const a = server({ term: 2 }, options)
  a.receive(heartbeat({ from: 'b', term: 2 }))
  return a
}

describe('a peer-down report', () => {
  test.each<[string, ServerOptions, NodeId]>([
    ['without PreVote', { preVote: false }, 'b'],
    ['with leases', { reads: 'lease' }, 'b'],
    ['if it is about another follower', {}, 'c'],
  ])('does not trigger an election %s', (_, options, peer) => {
    const a = follower(options)
    a.input((raft) => raft.peerDown(peer))
    expect([a.raft.role, a.raft.leader, a.raft.term]).toEqual(['follower', 'b', 2])
  })

  test('does not trigger an election on a learner', () => {
    const membership = { ...voters('a', 'b', 'c'), voters: ['b', 'c'], learners: ['a'] }
    const a = new Server({ membership })
    a.receive(heartbeat({ from: 'b', term: 2 }))
    a.input((raft) => raft.peerDown('b'))
    expect([a.raft.role, a.raft.leader]).toEqual(['follower', null])
  })
})

test('a node stops blocking lower-ranked candidates after one election timeout', () => {
  const a = founded({ term: 2 })
  a.receive(heartbeat({ from: 'b', term: 2 }))
  a.input((raft) => raft.peerDown('b'))
  const { lastIndex } = a.raft
  const last = [a.raft.termAt(lastIndex), lastIndex] as const
  const asking = { ...preVote({ from: 'c', term: 2, last }), clusterId: 1 }
  a.tick(9)
  expect(a.receive(asking)).toMatchObject([{ granted: false }, { type: 'pre-vote', to: 'c' }])
  a.tick(1)
  expect(a.receive(asking)).toMatchObject([{ granted: true }])
})

describe('newly started nodes', () => {
  const EARLY = { initialElectionTickAdvance: 1 }

  test('newly started nodes elect a leader as soon as they connect, in any order', () => {
    const links = THREE.flatMap((id) =>
      THREE.filter((peer) => peer !== id).map((peer) => ({ id, peer })),
    )
    const orders = fc.shuffledSubarray(links, { minLength: links.length })
    fc.assert(
      fc.property(orders, (order) => {
        const cluster = new Cluster(THREE, EARLY)
        for (const [at, { id, peer }] of order.entries()) {
          const made = order.slice(0, at + 1)
          cluster.at(id).input((raft) => raft.peerUp(peer))
          cluster.collect()
          for (let hops = 0; hops < 8; hops++) {
            cluster.drop((sent) => !made.some((link) => from(link.id)(sent) && to(link.peer)(sent)))
            cluster.deliver()
          }
        }
        const leaders = THREE.filter((id) => cluster.at(id).raft.role === 'leader')
        expect(leaders).toHaveLength(1)
      }),
      { numRuns: scaled(10, 40) },
    )
  })

  test('a new node receives the log as soon as the leader connects', () => {
    const cluster = new Cluster(THREE, { preVote: false })
    cluster.campaign('a')
    cluster.deliver(ofType('request-vote'))
    cluster.deliver(ofType('request-vote-reply'))
    cluster.isolate('c')
    cluster.stabilize()
    cluster.heal()
    cluster.at('a').input((raft) => raft.peerUp('c'))
    cluster.stabilize()
    expect(cluster.at('c').raft.commitIndex).toBe(2)
  })

  const reaches = (a: Server, peer: NodeId): string => {
    a.input((raft) => raft.peerUp(peer))
    return a.raft.role
  }

  test('a peer connection does not trigger an election once the node has followed a leader', () => {
    const a = server({ terms: [1] }, EARLY)
    a.receive(heartbeat({ from: 'b', to: 'a', term: a.raft.term }))
    a.input((raft) => raft.forgetLeader())
    expect(reaches(a, 'c')).toBe('follower')
  })

  test('a newly started node campaigns when it connects to a voter, but not to a non-member', () => {
    const a = server({ terms: [1] }, EARLY)
    expect([reaches(a, 'stranger'), reaches(a, 'b')]).toEqual(['follower', 'pre-candidate'])
  })

  test.each<[string, ServerOptions]>([
    ['without initialElectionTickAdvance', {}],
    ['if they may have granted a lease', { ...EARLY, reads: 'lease' }],
  ])('newly started nodes wait for the election timeout %s', (_, options) => {
    expect(reaches(server({ terms: [1] }, options), 'b')).toBe('follower')
  })

  test.each([
    ['a leader', heartbeat({ from: 'b', term: 1 })],
    ['an election', requestVote({ from: 'b', term: 2, last: [1, 9] })],
  ])('a newly started node does not campaign early after it has seen %s', (_, message) => {
    const a = server({ terms: [1] }, EARLY)
    a.receive(message)
    expect(reaches(a, 'c')).toBe('follower')
  })
})
