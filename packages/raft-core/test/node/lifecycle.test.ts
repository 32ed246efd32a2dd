import { describe, expect, test } from 'vitest'
import type { NodeStatus } from '../../src/node/status.ts'
import { heartbeat, requestVote, text, voters } from '../support/messages.ts'
import { watchOutcome, World } from '../support/world.ts'

const ids = ['a', 'b', 'c']

describe('watch', () => {
  function follow(world: World, id: string, signal?: AbortSignal) {
    const seen: NodeStatus[] = []
    const done = watchOutcome(
      (async () => {
        const changes = world.at(id).node.watch(signal === undefined ? {} : { signal })
        for await (const status of changes) seen.push(status)
      })(),
    )
    return { seen, done }
  }

  test('yields the current status, then a new status after each leadership change', async () => {
    await using world = new World()
    for (const id of ids) await world.start(id, { membership: voters(...ids) })
    const { seen } = follow(world, 'b')
    await world.settle()
    expect(seen.map(({ role, leader, term }) => [role, leader, term])).toEqual([
      ['follower', null, 1],
    ])
    await world.elect('a')
    await world.tick(1)
    expect(seen.at(-1)).toMatchObject({ role: 'follower', leader: 'a', term: 2 })
    const count = seen.length
    watchOutcome(world.at('a').node.propose(text('x')))
    await world.tick(5)
    expect(seen).toHaveLength(count)
  })

  test('yields only the latest status to a slow consumer', async () => {
    await using world = await World.of(ids)
    const changes = world.at('a').node.watch()[Symbol.asyncIterator]()
    await changes.next()
    await world.elect('b')
    await world.elect('c')
    expect(await changes.next()).toMatchObject({ done: false, value: { leader: 'c', term: 4 } })
    await changes.return?.()
  })

  test('completes when the node stops, and throws when the signal aborts', async () => {
    await using world = await World.of(ids)
    const reason = new Error('enough')
    const controller = new AbortController()
    const aborted = follow(world, 'a', controller.signal)
    const ended = follow(world, 'a')
    await world.settle()
    controller.abort(reason)
    await world.settle()
    await world.at('a').node[Symbol.asyncDispose]()
    await world.settle()
    expect(aborted.done.error()).toBe(reason)
    expect(ended.done.state()).toBe('done')
  })
})

describe('transferLeadership', () => {
  test('transfers leadership without losing concurrent proposals', async () => {
    await using world = await World.of(ids)
    const transfer = watchOutcome(world.at('a').node.transferLeadership('c'))
    const proposal = watchOutcome(world.at('a').node.propose(text('x')))
    await world.tick(3)
    expect(transfer.state()).toBe('done')
    expect(world.at('c').node.status().role).toBe('leader')
    expect(world.at('a').node.status().leader).toBe('c')
    expect(proposal.state()).toBe('done')
  })

  test('rejects with NOT_LEADER and a leader hint on a follower', async () => {
    await using world = await World.of(ids)
    const transfer = watchOutcome(world.at('b').node.transferLeadership('c'))
    await world.settle()
    expect(transfer.error()).toMatchObject({ code: 'NOT_LEADER', leader: 'a' })
  })

  test.each([['z'], ['a']])(
    'rejects with UNAVAILABLE for the invalid target %s',
    async (successor) => {
      await using world = await World.of(ids)
      const transfer = watchOutcome(world.at('a').node.transferLeadership(successor))
      await world.settle()
      expect(transfer.error()).toMatchObject({ code: 'UNAVAILABLE' })
    },
  )

  test('rejects with UNAVAILABLE if the target node is not elected in time', async () => {
    await using world = await World.of(ids)
    world.loses = ({ type }) => type === 'timeout-now'
    const transfer = watchOutcome(world.at('a').node.transferLeadership('b'))
    const proposal = watchOutcome(world.at('a').node.propose(text('x')))
    await world.tick(9)
    expect([transfer.state(), proposal.state()]).toEqual(['waiting', 'waiting'])
    await world.tick(2)
    expect(transfer.error()).toMatchObject({ code: 'UNAVAILABLE', leader: 'a' })
    expect(proposal.state()).toBe('done')
  })

  test('resolves only after the old leader discovers the new leader', async () => {
    await using world = await World.of(ids)
    const { node } = world.at('a')
    // Node a steps down, but never finds out which node was elected.
    world.loses = ({ to, type }) => to === 'a' && type !== 'request-vote'
    const transfer = watchOutcome(node.transferLeadership('c'))
    await world.settle()
    expect(world.at('c').node.status().role).toBe('leader')
    expect(node.status()).toMatchObject({ role: 'follower', leader: null })
    expect(transfer.state()).toBe('waiting')
    world.heal()
    await world.tick(3)
    expect(transfer.state()).toBe('done')
  })

  /** Starts a transfer on a partitioned leader, which steps down before the transfer times out. */
  async function transferWhilePartitioned(): Promise<{
    readonly world: World
    readonly transfer: ReturnType<typeof watchOutcome>
  }> {
    const world = await World.of(ids)
    await world.tick(10)
    world.isolate('a')
    await world.tick(15, ['a'])
    const transfer = watchOutcome(world.at('a').node.transferLeadership('b'))
    await world.tick(6, ['a'])
    expect(world.at('a').node.status()).toMatchObject({ role: 'follower', leader: null })
    expect(transfer.state()).toBe('waiting')
    return { world, transfer }
  }

  test('rejects with UNAVAILABLE if a different node is elected', async () => {
    const { world, transfer } = await transferWhilePartitioned()
    await using _ = world
    world.heal()
    await world.elect('c')
    await world.tick(2)
    expect(transfer.error()).toMatchObject({ code: 'UNAVAILABLE', leader: 'c' })
  })

  test('rejects with UNAVAILABLE if the leader steps down and never finds a new leader', async () => {
    const { world, transfer } = await transferWhilePartitioned()
    await using _ = world
    await world.tick(70, ['a'])
    expect(transfer.error()).toMatchObject({ code: 'UNAVAILABLE', leader: null })
  })
})

describe('dispose', () => {
  test('a disposed node sends no more messages', async () => {
    await using world = await World.of(ids)
    const { node } = world.at('a')
    await node[Symbol.asyncDispose]()
    await node[Symbol.asyncDispose]()
    expect(await node.stopped).toBe(null)
    const before = world.sent.length
    await world.tick(20, ['a'])
    expect(world.sent.length).toBe(before)
  })

  test('disposal waits for a pending disk write', async () => {
    await using world = await World.of(['a'])
    const { node, storage } = world.at('a')
    storage.appends.isShut = true
    const proposal = watchOutcome(node.propose(text('x')))
    await world.settle()
    const disposed = watchOutcome(Promise.resolve(node[Symbol.asyncDispose]()))
    await world.settle()
    expect([proposal.state(), disposed.state()]).toEqual(['failed', 'waiting'])
    storage.appends.open()
    await world.settle()
    expect(disposed.state()).toBe('done')
    expect(proposal.error()).toMatchObject({ code: 'STOPPED' })
  })

  test('requests fail with STOPPED after the node is disposed', async () => {
    await using world = await World.of(ids)
    const { node } = world.at('a')
    await node[Symbol.asyncDispose]()
    for (const asking of [
      node.propose(text('x')),
      node.read(),
      node.snapshot(),
      node.transferLeadership(),
    ])
      await expect(asking).rejects.toMatchObject({ code: 'STOPPED' })
  })
})

describe('timing', () => {
  test('a follower does not campaign after a process pause if a heartbeat is already queued', async () => {
    await using world = await World.of(ids, { preVote: false, checkQuorum: false })
    const { term } = world.at('b').node.status()
    for (let stall = 0; stall < 10; stall++) {
      world.beat('b', 50)
      await world.deliver(heartbeat({ from: 'a', to: 'b', term }))
    }
    expect(world.at('b').node.status()).toMatchObject({ role: 'follower', leader: 'a', term })
  })

  test('a slow state machine does not cause a leader change', async () => {
    await using world = await World.of(ids)
    for (const id of ids) {
      world.at(id).machine.isAsync = true
      world.at(id).machine.applies.isShut = true
    }
    const outcome = watchOutcome(world.at('a').node.propose(text('x')))
    await world.tick(30)
    expect(world.at('a').node.status()).toMatchObject({ role: 'leader', term: 2, commitIndex: 3 })
    expect(outcome.state()).toBe('waiting')
    for (const id of ids) world.at(id).machine.applies.open()
    await world.settle()
    expect(outcome.state()).toBe('done')
  })

  test('a backlog larger than maxApplyBytes is applied in order', async () => {
    await using world = await World.of(['a'], { maxApplyBytes: 500 })
    const { machine, node } = world.at('a')
    machine.isAsync = true
    const outcomes = Array.from({ length: 40 }, (_, at) =>
      watchOutcome(node.propose(text(`${at}`.padStart(100, '0')))),
    )
    await world.settle()
    expect(outcomes.every(({ state }) => state() === 'done')).toBe(true)
    expect(machine.applied).toEqual(Array.from({ length: 40 }, (_, at) => at + 3))
  })
})

test('transferLeadership without a target resolves when any other voter leads', async () => {
  await using world = await World.of(ids)
  const transfer = watchOutcome(world.at('a').node.transferLeadership())
  await world.tick(2)
  expect([transfer.state(), world.at('a').node.status().role]).toEqual(['done', 'follower'])
})

test('transferLeadership without a target rejects if the same node is elected again', async () => {
  await using world = await World.of(ids)
  world.loses = ({ type }) => type === 'timeout-now'
  const transfer = watchOutcome(world.at('a').node.transferLeadership())
  await world.settle()
  await world.deliver(requestVote({ from: 'b', term: 3, last: [0, 0], transfer: true }))
  await world.elect('a')
  expect(String(transfer.error())).toContain('a became leader, not another voter')
})

test('the status of a healthy follower has no optional flags', async () => {
  await using world = await World.of(ids)
  const { node } = world.at('c')
  for (const name of ['isLeaderDown', 'snapshotFailure', 'isRestoring', 'isPaused'])
    expect(node.status()).not.toHaveProperty(name)
  world.isolate(...ids)
  world.receiver('c').onDown?.('a')
  await world.settle()
  expect(node.status().isLeaderDown).toBe(true)
})

test('the transport learns that the node accepts reordered messages', async () => {
  await using world = await World.of(['a'])
  expect(world.receiver('a').acceptsReordering).toBe(true)
})
