import { describe, expect, test } from 'vitest'
import { resolveOptions } from '../../src/options.ts'
import { Cluster, ofType, to } from '../support/cluster.ts'
import { accepted, heartbeat, heartbeatReply, only, refused, text } from '../support/messages.ts'
import { type Server, server, type ServerOptions } from '../support/server.ts'

/** Creates a leader in term 2. Both followers have its no-op entry. */
function leader(options: ServerOptions = {}): Server {
  const a = server({}, { minBatchBytes: 0, ...options })
  a.found()
  a.takeSent()
  return a
}

const toB = (a: Server) => only(a.takeSent(), 'append-entries').filter(({ to: id }) => id === 'b')

describe('flow control (thesis 10.2.1)', () => {
  test('the leader stops sending entries when maxInflightMessages is reached', () => {
    const a = leader({ maxInflightMessages: 2 })
    for (const words of ['1', '2', '3', '4']) a.propose(words)
    expect(toB(a)).toHaveLength(2)
    a.receive(accepted({ from: 'b', term: 2, index: 3 }))
    expect(a.peer('b').inflight.count).toBe(2)
    a.receive(accepted({ from: 'b', term: 2, index: 6 }))
    expect(a.peer('b').inflight.count).toBe(0)
    expect(a.peer('b').nextIndex).toBe(7)
  })

  test('a single message may exceed maxInflightBytes', () => {
    const a = leader({ maxInflightBytes: 1000 })
    a.input((raft) => raft.propose([new Uint8Array(5000)]))
    expect(toB(a)).toHaveLength(1)
    a.propose('small')
    expect(toB(a)).toEqual([])
    a.receive(accepted({ from: 'b', term: 2, index: 3 }))
    expect(a.peer('b').inflight.bytes).toBe(text('small').length)
  })

  test('replication resumes after all in-flight messages are lost', () => {
    const cluster = new Cluster(['a', 'b', 'c'], { maxInflightMessages: 2, minBatchBytes: 0 })
    cluster.elect('a')
    for (let i = 1; i <= 6; i++) cluster.propose('a', `${i}`)
    expect(cluster.drop(ofType('append-entries'))).toBe(4)
    cluster.tick(3)
    for (const id of ['b', 'c'])
      expect(cluster.at(id).state).toEqual(['1', '2', '3', '4', '5', '6'])
    expect(cluster.at('a').peer('b').inflight.count).toBe(0)
  })

  test('the leader resets its in-flight window when a follower is reported unreachable', () => {
    const a = leader()
    a.propose('12345678')
    expect(a.peer('b').inflight.bytes).toBe(8)
    a.input((raft) => raft.peerUnreachable('b'))
    expect(a.peer('b')).toMatchObject({ state: 'probe', nextIndex: 3, inflight: { bytes: 0 } })
  })

  test('an unreachable follower does not prevent log compaction', () => {
    const a = leader({ maxWindowBytes: 0 })
    for (let i = 0; i < 5; i++) a.propose(`${i}`)
    a.receive(accepted({ from: 'b', term: 2, index: 7 }))
    a.takeSnapshot()
    expect(a.raft.firstIndex).toBe(8)
  })

  test('the leader resumes pipelining once a reconnected follower accepts AppendEntries', () => {
    const a = leader()
    a.input((raft) => raft.peerUnreachable('b'))
    a.takeSent()
    a.receive(heartbeatReply({ from: 'b', term: 2 }))
    a.tick()
    a.receive(accepted({ from: 'b', term: 2, index: 2 }))
    expect(a.peer('b').state).toBe('replicate')
  })

  test('the leader keeps pipelining if a follower rejects an entry that was sent out of order', () => {
    const a = leader({ maxInflightMessages: 2, maxMessageBytes: 1 })
    for (const words of ['1', '2', '3', '4']) a.propose(words)
    a.takeSent()
    const rejection = refused({ from: 'b', term: 2, index: 5, hint: [2, 4] })
    const sent = a.receive(rejection, accepted({ from: 'b', term: 2, index: 3 }))
    expect(only(sent, 'append-entries').map(({ prevLog }) => prevLog.index)).toEqual([4])
    expect(a.peer('b')).toMatchObject({ state: 'replicate', inflight: { count: 2 } })
  })

  test('the leader retries an unacknowledged AppendEntries after a heartbeat reply', () => {
    const a = server({ terms: [1] })
    a.lead()
    expect(only(a.tick(), 'append-entries')).toEqual([])
    a.receive(heartbeatReply({ from: 'b', term: 2 }))
    expect(only(a.tick(), 'append-entries').map((message) => message.to)).toEqual(['b'])
  })

  test('the leader resends entries after an AppendEntries message is lost', () => {
    const cluster = new Cluster(['a', 'b', 'c'])
    cluster.elect('a')
    cluster.propose('a', 'lost')
    cluster.drop((message) => to('b')(message))
    cluster.propose('a', 'arrives')
    cluster.tick(4)
    expect(cluster.at('b').state).toEqual(['lost', 'arrives'])
  })

  test('a follower catches up after its stalled disk recovers', () => {
    const cluster = new Cluster(['a', 'b', 'c'], { maxInflightMessages: 2, minBatchBytes: 0 })
    cluster.elect('a')
    cluster.at('b').slowDisk = true
    for (let i = 0; i < 10; i++) cluster.propose('a', `${i}`)
    cluster.tick(50)
    expect(cluster.at('a').raft.role).toBe('leader')
    expect(cluster.at('b').state).toEqual([])
    cluster.at('b').slowDisk = false
    cluster.at('b').persist()
    cluster.tick(3)
    expect(cluster.at('b').state).toHaveLength(10)
  })

  test('sends larger batches while earlier messages are in flight', () => {
    const a = leader({ minBatchBytes: 2000 })
    for (let i = 0; i < 9; i++) a.propose(`${i}`)
    // Each entry counts as 161 bytes, including overhead. With two messages in flight, the leader
    // waits for 500 bytes, which takes four entries.
    const sizes = toB(a).map(({ entries }) => entries.length)
    expect(sizes).toEqual([1, 1, 4])
    a.receive(accepted({ from: 'b', term: 2, index: 4 }))
    expect(a.peer('b').nextIndex).toBe(12)
  })

  test('batching delays a message by at most one tick', () => {
    const a = leader({ minBatchBytes: 2000 })
    for (let i = 0; i < 3; i++) a.propose(`${i}`)
    expect(toB(a)).toHaveLength(2)
    const left = only(a.tick(), 'append-entries').filter(({ to: id }) => id === 'b')
    expect(left.map(({ entries }) => entries.length)).toEqual([1])
  })

  test('the leader splits entries into messages according to maxMessageBytes', () => {
    const a = leader({ maxMessageBytes: 500, maxInflightBytes: 1 << 20 })
    a.input((raft) => raft.propose([1, 1, 1, 9, 1].map((kb) => new Uint8Array(kb * 100))))
    expect(toB(a).map(({ entries }) => entries.map(({ index }) => index))).toEqual([
      [3],
      [4],
      [5],
      [6],
      [7],
    ])
  })

  test('the leader reads old entries from disk in batches for a lagging follower', () => {
    const a = server(
      { terms: Array.from({ length: 20 }, () => 1) },
      { maxMessageBytes: 20, minBatchBytes: 0 },
    )
    a.lead()
    const sent = only(a.receive(accepted({ from: 'b', term: 2, index: 1 })), 'append-entries')
    expect(sent.flatMap(({ entries }) => entries.map(({ index }) => index))).toEqual(
      Array.from({ length: 21 }, (_, at) => at + 2),
    )
    expect(Math.max(...sent.map(({ entries }) => entries.length))).toBeLessThan(20)
  })

  test('the leader does not send a snapshot to an unresponsive follower', () => {
    const a = leader({ maxInflightMessages: 1 })
    for (let tick = 0; tick < 20; tick++) {
      a.receive(heartbeatReply({ from: 'b', term: 2 }))
      a.tick()
    }
    for (let i = 0; i < 3; i++) {
      a.propose(`${i}`)
      a.receive(accepted({ from: 'b', term: 2, index: a.raft.lastIndex }))
    }
    a.takeSnapshot()
    expect(a.raft.firstIndex).toBe(6)
    expect(a.snapshotsDue).toEqual([])
    // Follower c now needs compacted entries. Deliver its reply and a tick together, without
    // processing effects in between.
    a.input((raft) => {
      raft.step(heartbeatReply({ from: 'c', term: 2 }))
      raft.tick()
    })
    expect(a.snapshotsDue).toEqual(['c'])
  })

  test('replication resumes only once the follower acknowledges the snapshot index', () => {
    for (const behind of [false, true]) {
      const a = server({ terms: [1, 1, 1], commit: 4 })
      a.takeSnapshot()
      a.lead()
      a.receive(refused({ from: 'b', term: 2, index: 4, hint: [1, 1] }))
      a.input((raft) => raft.announceSnapshot('b', a.disk.snapshot!.meta))
      a.receive(accepted({ from: 'b', term: 2, index: behind ? 3 : 4 }))
      expect(a.peer('b').state).toBe(behind ? 'snapshot' : 'replicate')
    }
  })
})

describe('quotas (§8)', () => {
  test('committing entries frees space under maxUncommittedBytes', () => {
    const a = leader({ maxUncommittedBytes: 1000 })
    for (let round = 0; round < 20; round++) {
      const from = a.raft.lastIndex
      const all = a.propose(...Array.from({ length: 50 }, () => 'x'.repeat(100)))
      expect(all.accepted).toBeGreaterThan(0)
      expect(all.why).toBe('too much is uncommitted')
      expect(a.propose('x'.repeat(1000))).toMatchObject({ accepted: 0 })
      a.receive(accepted({ from: 'b', term: 2, index: from + all.accepted }))
      expect(a.raft.commitIndex).toBe(a.raft.lastIndex)
    }
  })

  test('truncating entries frees space under maxUncommittedBytes', () => {
    const a = leader({ maxUncommittedBytes: 1000 })
    a.propose('x'.repeat(990))
    expect(a.propose('y'.repeat(100))).toMatchObject({ accepted: 0 })
    a.receive({
      type: 'append-entries',
      from: 'c',
      to: 'a',
      term: 3,
      prevLog: { term: 2, index: 2 },
      entries: [{ index: 3, term: 3, type: 'no-op', data: new Uint8Array(0) }],
      commitIndex: 3,
      round: 0,
    })
    a.lead()
    a.receive(accepted({ from: 'b', term: 4, index: 4 }))
    expect(a.propose('y'.repeat(100))).toMatchObject({ accepted: 1 })
  })

  test('empty commands count towards maxUncommittedBytes', () => {
    const a = leader({ maxUncommittedBytes: 1000 })
    const { accepted: taken } = a.propose(...Array.from({ length: 1000 }, () => ''))
    expect(taken).toBeLessThan(20)
  })

  test('the entry cache evicts old entries when it exceeds maxWindowBytes', () => {
    const a = leader({ maxWindowBytes: 1000 })
    for (let i = 0; i < 100; i++) {
      a.propose('x'.repeat(100))
      a.receive(accepted({ from: 'b', term: 2, index: a.raft.lastIndex }))
    }
    expect(a.raft.committedEntries(50, 1 << 20)).toBe(null)
    expect(a.raft.committedEntries(a.raft.lastIndex - 2, 1 << 20)).toHaveLength(3)
  })

  test('batches of committed entries have no gaps or duplicates', () => {
    const a = leader({ maxUncommittedBytes: 1 << 20 })
    a.slowMachine = true
    a.propose(...Array.from({ length: 30 }, (_, at) => `${at}`.repeat(1 + (at % 7))))
    a.receive(accepted({ from: 'b', term: 2, index: a.raft.lastIndex }))
    const seen: number[] = []
    for (let from = a.raft.appliedIndex + 1; from <= a.raft.commitIndex;) {
      const entries = a.raft.committedEntries(from, 500)!
      expect(entries.length).toBeGreaterThan(0)
      seen.push(...entries.map(({ index }) => index))
      from = entries.at(-1)!.index + 1
    }
    expect(seen).toEqual(Array.from({ length: 30 }, (_, at) => at + 3))
  })

  test('a follower sends one acknowledgement for all entries in a disk write', () => {
    const a = server({ term: 2 }, { slowDisk: true })
    a.receive(heartbeat({ from: 'b', term: 3 }))
    for (let i = 0; i < 100; i++)
      a.receive({
        type: 'append-entries',
        from: 'b',
        to: 'a',
        term: 3,
        prevLog: i === 0 ? { term: 1, index: 1 } : { term: 3, index: i + 1 },
        entries: [{ index: i + 2, term: 3, type: 'command', data: new Uint8Array(1) }],
        commitIndex: 1,
        round: 0,
      })
    a.persist()
    expect(a.persist()).toMatchObject([{ type: 'append-entries-reply', index: 101 }])
  })
})

describe('heartbeats', () => {
  /** Runs one tick in which b receives and acknowledges an append. */
  function flow(a: Server): readonly string[] {
    a.propose('x')
    a.receive(accepted({ from: 'b', term: 2, index: a.raft.lastIndex }))
    return a.tick().flatMap((left) => (left.to === 'b' ? [left.type] : []))
  }

  test('heartbeats are skipped while the follower keeps acknowledging new entries', () => {
    const a = leader()
    a.tick(2)
    expect(flow(a)).toEqual(['heartbeat'])
    for (let i = 0; i < 5; i++) expect(flow(a)).toEqual([])
  })

  test('heartbeats are skipped again once a leader has been confirmed after a process pause', () => {
    const a = leader()
    a.clock(5_000)
    a.receive(heartbeatReply({ from: 'b', term: 2, round: 1 }))
    flow(a)
    expect(flow(a)).toEqual([])
  })

  test('the leader sends heartbeats to idle followers', () => {
    const a = leader()
    for (let i = 0; i < 5; i++) {
      flow(a)
      expect(only(a.tick(), 'heartbeat').map((left) => left.to)).toEqual(['b', 'c'])
    }
  })

  test('the leader sends heartbeats to a follower that stops acknowledging entries', () => {
    const a = leader({ maxInflightMessages: 100 })
    for (let i = 0; i < 3; i++) flow(a)
    a.propose('x')
    a.tick()
    a.propose('x')
    expect(only(a.tick(), 'heartbeat').map((left) => left.to)).toContain('b')
  })

  test('the leader sends heartbeats under write load if a read is pending', () => {
    const a = leader()
    for (let i = 0; i < 3; i++) flow(a)
    a.readIndex(1)
    a.takeSent()
    expect(flow(a)).toEqual(['heartbeat'])
  })

  test('the leader never skips heartbeats if the election timeout is very short', () => {
    const a = leader({ electionTicks: 3, heartbeatTicks: 2 })
    const types = Array.from({ length: 8 }, () => flow(a)).flat()
    expect(types).toEqual(['heartbeat', 'heartbeat', 'heartbeat', 'heartbeat'])
  })

  test('replication completes without an election despite message loss', () => {
    const cluster = new Cluster(['a', 'b', 'c'], { electionTicks: 3 })
    cluster.elect('a')
    for (let i = 0; i < 60; i++) {
      cluster.propose('a', `${i}`)
      if (i % 7 === 0) cluster.drop(to('b'))
      cluster.tick(1)
      expect(cluster.at('a').raft.role).toBe('leader')
    }
    cluster.tick(5)
    expect(cluster.at('b').state).toHaveLength(60)
    expect(cluster.at('a').raft.term).toBe(2)
  })
})

describe('changing limits at runtime', () => {
  test('changing maxInflightMessages preserves messages that are already in flight', () => {
    const a = leader({ maxInflightMessages: 4 })
    for (const words of ['1', '2', '3']) a.propose(words)
    expect(toB(a)).toHaveLength(3)
    const options = resolveOptions({ minBatchBytes: 0, maxInflightMessages: 2 })
    a.input((raft) => raft.reconfigure(options))
    a.propose('4')
    expect(toB(a)).toEqual([])
    a.receive(accepted({ from: 'b', term: 2, index: 4 }))
    expect(a.peer('b').inflight.count).toBe(2)
    a.input((raft) => raft.reconfigure({ ...options, maxInflightMessages: 9 }))
    for (const words of ['5', '6', '7', '8']) a.propose(words)
    expect(a.peer('b').inflight.count).toBe(6)
    a.receive(accepted({ from: 'b', term: 2, index: a.raft.lastIndex }))
    expect(a.peer('b').inflight).toMatchObject({ count: 0, bytes: 0 })
  })

  test('the leader respects an in-flight limit that was lowered during a storage read', () => {
    const sizes = { minBatchBytes: 0, maxMessageBytes: 1 }
    const a = server({ terms: [1, 1, 1, 1] }, { slowReads: true, maxInflightMessages: 2, ...sizes })
    a.lead()
    a.receive(accepted({ from: 'b', term: 2, index: 1 }))
    a.answerFetch()
    expect(a.peer('b').inflight.count).toBe(1)
    expect(a.fetches).toHaveLength(1)
    const options = resolveOptions({ ...sizes, maxInflightMessages: 1 })
    a.input((raft) => raft.reconfigure(options))
    a.takeSent()
    a.answerFetch()
    expect(toB(a)).toEqual([])
    a.receive(accepted({ from: 'b', term: 2, index: a.peer('b').nextIndex - 1 }))
    a.answerFetch()
    expect(toB(a)).toHaveLength(1)
  })

  test('lowering electionTicks shortens the running election timer', () => {
    const a = server()
    a.tick(6)
    a.input((raft) => raft.reconfigure(resolveOptions({ electionTicks: 4 })))
    expect(a.raft.role).toBe('follower')
    a.tick(1)
    expect(a.raft.role).toBe('pre-candidate')
  })

  test('a slow state machine does not prevent cache eviction', () => {
    const a = leader({ maxWindowBytes: 1000 })
    a.slowMachine = true
    for (let i = 0; i < 50; i++) {
      a.propose(`${i}`)
      a.receive(accepted({ from: 'b', term: 2, index: a.raft.lastIndex }))
    }
    expect(a.raft.committedEntries(3, 1 << 20)).toBe(null)
    a.slowMachine = false
    a.apply()
    expect(a.state).toHaveLength(50)
  })
})

describe('on a slow link', () => {
  function tickWithReply(a: Server, ticks: number) {
    return Array.from({ length: ticks }).flatMap(() => {
      a.receive(heartbeatReply({ from: 'b', term: 2 }))
      return a.tick().filter(({ to: id }) => id === 'b')
    })
  }

  test('the leader sends an empty AppendEntries instead of resending large unacknowledged entries', () => {
    const a = leader()
    a.propose('x'.repeat(5_000))
    a.input((raft) => raft.peerUnreachable('b'))
    a.takeSent()
    const retries = only(tickWithReply(a, 4), 'append-entries')
    expect(retries.map(({ entries }) => entries.length)).toEqual([0, 0, 0])
  })

  test('heartbeats are still sent while AppendEntries messages are backlogged', () => {
    const a = leader()
    a.propose('backlog')
    for (let index = 3; index < 8; index++) {
      a.propose('x')
      a.receive(accepted({ from: 'b', term: 2, index }))
      expect(only(tickWithReply(a, 1), 'heartbeat')).toHaveLength(1)
    }
  })

  test('a leadership transfer does not time out while the target keeps acknowledging entries', () => {
    const a = leader()
    for (const words of ['1', '2', '3']) a.propose(words)
    a.input((raft) => raft.transferLeadership('b'))
    const sent = [3, 4, 5].flatMap((index) => {
      tickWithReply(a, 8)
      return a.receive(accepted({ from: 'b', term: 2, index }))
    })
    expect(only(sent, 'timeout-now')).toHaveLength(1)
  })
})
