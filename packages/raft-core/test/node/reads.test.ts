import { describe, expect, test } from 'vitest'
import type { RaftEvent } from '../../src/logging/trace.ts'
import type { Consistency } from '../../src/node/consistency.ts'
import { only, text, voters } from '../support/messages.ts'
import { watchOutcome, World } from '../support/world.ts'

const ids = ['a', 'b', 'c']
const reading = (world: World, id: string, signal?: AbortSignal) =>
  watchOutcome(world.at(id).node.read(signal === undefined ? {} : { signal }))
const readingAs = (world: World, id: string, consistency: Consistency) =>
  watchOutcome(world.at(id).node.read({ consistency }))

describe('read', () => {
  test.each(ids)('waits until node %s has applied all acknowledged writes', async (id) => {
    await using world = await World.of(ids)
    const { machine } = world.at(id)
    machine.isAsync = true
    machine.applies.isShut = true
    watchOutcome(world.at('a').node.propose(text('x')))
    await world.settle()
    const outcome = reading(world, id)
    await world.tick(3)
    expect(outcome.state()).toBe('waiting')
    machine.applies.open()
    await world.settle()
    expect(outcome.value()).toBeGreaterThanOrEqual(3)
    expect(machine.state).toEqual(['x'])
  })

  test('sends one request to the leader for many concurrent reads', async () => {
    await using world = await World.of(ids)
    const outcomes = Array.from({ length: 100 }, () => reading(world, 'b'))
    await world.settle()
    expect(only(world.sent, 'read-index')).toHaveLength(1)
    expect(outcomes.every(({ state }) => state() === 'done')).toBe(true)
  })

  test('retries if the request to the leader is lost', async () => {
    await using world = await World.of(ids)
    world.loses = ({ type }) => type === 'read-index'
    const outcome = reading(world, 'b')
    await world.tick(3)
    expect(outcome.state()).toBe('waiting')
    world.heal()
    await world.tick(5)
    expect(outcome.state()).toBe('done')
  })

  test("a read succeeds if the leader's delayed reply arrives after a rejection", async () => {
    await using world = await World.of(ids)
    world.loses = ({ type }) => type === 'read-index-reply'
    const outcome = reading(world, 'b')
    await world.tick(20)
    const later = reading(world, 'b')
    await world.settle()
    const [first] = only(world.sent, 'read-index-reply')
    await world.deliver({ ...first!, index: -1 })
    await world.deliver(first!)
    expect([outcome.state(), later.state()]).toEqual(['done', 'waiting'])
  })

  test('a later read index reply also completes a read whose request was lost', async () => {
    await using world = await World.of(ids)
    world.loses = ({ type }) => type === 'read-index'
    const outcome = reading(world, 'b')
    await world.settle()
    world.heal()
    reading(world, 'b')
    await world.settle()
    expect(outcome.state()).toBe('done')
  })

  test('ignores a reply to a request that the node sent before it restarted', async () => {
    await using world = await World.of(ids)
    world.loses = ({ type }) => type === 'read-index-reply'
    reading(world, 'b')
    await world.settle()
    const [late] = only(world.sent, 'read-index-reply')
    await world.restart('b', { membership: voters(...ids) })
    await world.tick()
    watchOutcome(world.at('a').node.propose(text('x')))
    await world.settle()
    const outcome = reading(world, 'b')
    await world.settle()
    await world.deliver(late!)
    expect(outcome.state()).toBe('waiting')
    world.heal()
    await world.tick(5)
    expect(outcome.state()).toBe('done')
    expect(outcome.value()).toBeGreaterThan(late!.index)
  })

  test('retries with the new leader after a leader change', async () => {
    await using world = await World.of(ids)
    world.isolate('a')
    const outcome = reading(world, 'b')
    await world.settle()
    expect(outcome.state()).toBe('waiting')
    await world.elect('c')
    await world.tick(6)
    expect(outcome.state()).toBe('done')
  })

  test('rejects with UNAVAILABLE on a partitioned leader', async () => {
    await using world = await World.of(ids, { requestTimeoutTicks: 20 })
    world.isolate('a')
    const outcome = reading(world, 'a')
    await world.elect('b')
    watchOutcome(world.at('b').node.propose(text('newer')))
    await world.tick(19)
    expect(outcome.state()).toBe('waiting')
    await world.tick(10)
    expect(outcome.error()).toMatchObject({ code: 'UNAVAILABLE' })
  })

  test('rejects with UNAVAILABLE if no leader is elected in time', async () => {
    await using world = await World.of(ids, { requestTimeoutTicks: 20 })
    world.isolate(...ids)
    await world.tick(25)
    const outcome = reading(world, 'b')
    await world.tick(26)
    expect(outcome.error()).toMatchObject({ code: 'UNAVAILABLE', leader: null })
  })

  test('rejects with UNAVAILABLE if too many reads are pending', async () => {
    await using world = await World.of(ids, { maxPendingReads: 3, requestTimeoutTicks: 200 })
    world.isolate('a')
    const waiting = [1, 2, 3].map(() => reading(world, 'a'))
    const refused = reading(world, 'a')
    await world.settle()
    expect(refused.error()).toMatchObject({ code: 'UNAVAILABLE' })
    expect(waiting.map(({ state }) => state())).toEqual(Array(3).fill('waiting'))
    await world.elect('b')
    world.heal()
    await world.tick(8)
    expect(waiting.map(({ state }) => state())).toEqual(Array(3).fill('done'))
    const later = reading(world, 'a')
    await world.settle()
    expect(later.state()).toBe('done')
  })

  test('rejects if the signal aborts before or during the read', async () => {
    await using world = await World.of(ids)
    const reason = new Error('enough')
    const never = reading(world, 'a', AbortSignal.abort(reason))
    world.isolate('a')
    const controller = new AbortController()
    const later = reading(world, 'a', controller.signal)
    await world.settle()
    expect([never.state(), later.state()]).toEqual(['failed', 'waiting'])
    controller.abort(reason)
    await world.settle()
    expect([never.error(), later.error()]).toEqual([reason, reason])
  })

  test('rejects with STOPPED if the node is disposed during the read', async () => {
    await using world = await World.of(ids)
    world.isolate('a')
    const outcome = reading(world, 'a')
    await world.settle()
    await world.at('a').node[Symbol.asyncDispose]()
    await world.settle()
    expect(outcome.error()).toMatchObject({ code: 'STOPPED' })
    await expect(world.at('a').node.read()).rejects.toMatchObject({ code: 'STOPPED' })
  })

  test('reads that have timed out no longer count towards maxPendingReads', async () => {
    await using world = await World.of(['a'], { requestTimeoutTicks: 3, maxPendingReads: 10 })
    const { machine } = world.at('a')
    machine.isAsync = true
    machine.applies.isShut = true
    watchOutcome(world.at('a').node.propose(text('x')))
    await world.settle()
    for (let round = 0; round < 5; round++) {
      const outcomes = Array.from({ length: 10 }, () => reading(world, 'a'))
      await world.tick(4)
      for (const outcome of outcomes) expect(outcome.error()).toMatchObject({ code: 'UNAVAILABLE' })
    }
    machine.applies.open()
    await world.settle()
    const outcome = reading(world, 'a')
    await world.settle()
    expect(outcome.state()).toBe('done')
  })
})

describe('read { atLeast }', () => {
  test('waits for the given index to be applied locally, and does not contact the leader', async () => {
    await using world = await World.of(ids)
    world.loses = ({ to, type }) => to === 'b' && type === 'append-entries'
    const written = watchOutcome(world.at('a').node.propose(text('x')))
    await world.settle()
    const atLeast = written.value()!.index
    const outcome = readingAs(world, 'b', { atLeast })
    await world.settle()
    expect(outcome.state()).toBe('waiting')
    world.heal()
    await world.tick(3)
    expect(outcome.value()).toBeGreaterThanOrEqual(atLeast)
    expect(world.at('b').machine.state).toEqual(['x'])
    expect(only(world.sent, 'read-index')).toEqual([])
  })

  test('resolves on a partitioned node if the index is already applied', async () => {
    await using world = await World.of(ids)
    world.isolate('b')
    const { appliedIndex } = world.at('b').node.status()
    const outcome = readingAs(world, 'b', { atLeast: appliedIndex })
    await world.settle()
    expect(outcome.value()).toBe(appliedIndex)
  })

  test('provides monotonic reads across nodes', async () => {
    await using world = await World.of(ids)
    world.loses = ({ to, type }) => to === 'c' && type === 'append-entries'
    watchOutcome(world.at('a').node.propose(text('x')))
    await world.settle()
    const first = reading(world, 'b')
    await world.settle()
    const second = readingAs(world, 'c', { atLeast: first.value()! })
    await world.settle()
    expect(second.state()).toBe('waiting')
    world.heal()
    await world.tick(3)
    expect(second.value()).toBeGreaterThanOrEqual(first.value()!)
  })

  test('rejects with UNAVAILABLE if the index is not applied in time', async () => {
    await using world = await World.of(ids, { requestTimeoutTicks: 5 })
    const outcome = readingAs(world, 'a', { atLeast: 1000 })
    await world.tick(4)
    expect(outcome.state()).toBe('waiting')
    await world.tick(1)
    expect(outcome.error()).toMatchObject({ code: 'UNAVAILABLE', leader: 'a' })
  })

  test('an aborted read stops counting towards maxPendingReads after one tick', async () => {
    await using world = await World.of(ids, { maxPendingReads: 2 })
    const give = async (): Promise<unknown> => {
      const controller = new AbortController()
      const { signal } = controller
      const outcome = watchOutcome(
        world.at('a').node.read({ consistency: { atLeast: 1000 }, signal }),
      )
      controller.abort(new Error('enough'))
      await world.settle()
      return outcome.error()
    }
    const errors = [await give(), await give(), await give()]
    expect(errors.slice(0, 2)).toEqual([new Error('enough'), new Error('enough')])
    expect(errors[2]).toMatchObject({ code: 'UNAVAILABLE' })
    await world.tick(1)
    expect(await give()).toEqual(new Error('enough'))
  })
})

describe('read { maxLagMs }', () => {
  async function clocked(): Promise<World> {
    const world = await World.of(ids)
    world.tickMs = 100
    return world
  }

  test('contacts the leader at most once per maxLagMs', async () => {
    await using world = await clocked()
    const asked = () => only(world.sent, 'read-index').length
    readingAs(world, 'b', { maxLagMs: 250 })
    await world.settle()
    expect(asked()).toBe(1)
    for (let i = 0; i < 2; i++) {
      await world.tick(1)
      const outcome = readingAs(world, 'b', { maxLagMs: 250 })
      await world.settle()
      expect(outcome.state()).toBe('done')
    }
    expect(asked()).toBe(1)
    await world.tick(1)
    readingAs(world, 'b', { maxLagMs: 250 })
    await world.settle()
    expect(asked()).toBe(2)
  })

  test('reflects all writes acknowledged more than maxLagMs ago', async () => {
    await using world = await clocked()
    reading(world, 'b')
    await world.settle()
    world.loses = ({ to, type }) => to === 'b' && type === 'append-entries'
    await world.tick(2)
    const written = watchOutcome(world.at('a').node.propose(text('x')))
    await world.settle()
    expect(written.state()).toBe('done')
    await world.tick(3)
    // Node b last fetched a read index 500 ms ago, and is missing a write from 300 ms ago. A read
    // that allows only 299 ms of lag must wait for that write.
    const outcome = readingAs(world, 'b', { maxLagMs: 299 })
    await world.settle()
    // The second read reuses the read index of the first, which is not applied yet.
    const second = readingAs(world, 'b', { maxLagMs: 299 })
    await world.settle()
    expect([outcome.state(), second.state()]).toEqual(['waiting', 'waiting'])
    const older = readingAs(world, 'b', { maxLagMs: 500 })
    await world.settle()
    expect(older.state()).toBe('done')
    world.heal()
    await world.tick(3)
    expect(outcome.value()).toBeGreaterThanOrEqual(written.value()!.index)
  })

  test('measures the lag from the request, not from the reply', async () => {
    await using world = await clocked()
    world.loses = ({ type }) => type === 'read-index-reply'
    const first = reading(world, 'b')
    await world.settle()
    await world.tick(3)
    await world.deliver(only(world.sent, 'read-index-reply')[0]!)
    const stale = readingAs(world, 'b', { maxLagMs: 299 })
    await world.settle()
    expect([first.state(), stale.state()]).toEqual(['done', 'waiting'])
  })

  test.each(['pending', 'answered'])(
    'a late response to an old, %s request does not count for a newer request',
    async (state) => {
      await using world = await clocked()
      world.loses = ({ to, type }) => to === 'b' && type !== 'heartbeat'
      const old = reading(world, 'b')
      await world.settle()
      const response = only(world.sent, 'read-index-reply')[0]!
      if (state === 'answered') await world.deliver(response)
      const written = watchOutcome(world.at('a').node.propose(text('x')))
      await world.tick(4)
      const newer = reading(world, 'b')
      await world.settle()
      await world.deliver(response)
      const bounded = readingAs(world, 'b', { maxLagMs: 100 })
      await world.settle()
      expect([old.state(), newer.state(), bounded.state()]).toEqual(['done', 'waiting', 'waiting'])
      world.heal()
      await world.tick(10)
      expect(bounded.value()).toBeGreaterThanOrEqual(written.value()!.index)
    },
  )

  test('a partitioned follower serves reads only until maxLagMs has elapsed', async () => {
    await using world = await clocked()
    reading(world, 'b')
    await world.settle()
    world.isolate('b')
    await world.tick(4)
    const fresh = readingAs(world, 'b', { maxLagMs: 400 })
    const stale = readingAs(world, 'b', { maxLagMs: 300 })
    await world.settle()
    expect([fresh.state(), stale.state()]).toEqual(['done', 'waiting'])
    await world.tick(70)
    expect(stale.error()).toMatchObject({ code: 'UNAVAILABLE' })
  })

  test.each([
    { atLeast: -1 },
    { atLeast: 1.5 },
    { maxLagMs: -1 },
    { maxLagMs: Number.NaN },
    'stale',
    null,
  ] as unknown as Consistency[])(
    'rejects the invalid consistency level %j with a RangeError',
    async (consistency) => {
      await using world = await World.of(ids)
      const outcome = readingAs(world, 'a', consistency)
      await world.settle()
      expect(outcome.error()).toBeInstanceOf(RangeError)
      expect(world.at('a').events.some(({ type }) => type === 'node-failed')).toBe(false)
    },
  )
})

describe('lease reads', () => {
  const LEASES = { reads: 'lease', maxClockDrift: 0.2 } as const

  async function leased(): Promise<World> {
    const world = await World.of(ids, LEASES)
    world.tickMs = 100
    await world.tick(3)
    return world
  }

  const rounds = (world: World): number => only(world.sent, 'heartbeat').length

  test('a leader with a valid lease serves reads without sending heartbeats', async () => {
    await using world = await leased()
    const before = world.sent.length
    const own = reading(world, 'a')
    await world.settle()
    expect(own.state()).toBe('done')
    expect(world.sent.length).toBe(before)
    const others = reading(world, 'b')
    await world.settle()
    expect(others.state()).toBe('done')
    expect(world.sent.slice(before).map(({ type }) => type)).toEqual([
      'read-index',
      'read-index-reply',
    ])
  })

  test('a leader does not serve stale reads after a long process pause', async () => {
    await using world = await leased()
    world.isolate('a')
    await world.tick(40, ['b', 'c'])
    const led = ['b', 'c'].find((id) => world.at(id).node.status().role === 'leader')!
    watchOutcome(world.at(led).node.propose(text('newer')))
    await world.settle()
    // The old leader was paused the whole time, and this read is the first request it handles after
    // resuming.
    const outcome = reading(world, 'a')
    await world.settle()
    expect(world.at('a').node.status().role).toBe('leader')
    expect(outcome.state()).toBe('waiting')
    world.heal()
    await world.tick(8)
    expect(outcome.state()).toBe('done')
    expect(world.at('a').machine.state).toEqual(['newer'])
  })

  test('a partitioned leader serves reads until its lease expires', async () => {
    await using world = await leased()
    world.isolate('a')
    const served: boolean[] = []
    for (let i = 0; i < 10; i++) {
      const outcome = reading(world, 'a')
      await world.settle()
      served.push(outcome.state() === 'done')
      await world.tick(1)
    }
    expect(served).toEqual([true, true, true, true, true, true, true, true, false, false])
  })

  test('a read does not use a lease that expired while the read was queued', async () => {
    let sleep = (): void => {}
    const trace = (event: RaftEvent): void => {
      if (event.type === 'message-received' && event.node === 'a') sleep()
    }
    await using world = await World.of(ids, { ...LEASES, trace })
    world.tickMs = 100
    await world.tick(3)
    world.loses = ({ from }) => from === 'a'
    sleep = () => {
      sleep = () => {}
      world.timeMs += 900
    }
    world.receiver('a').onMessage({
      type: 'heartbeat-reply',
      from: 'b',
      to: 'a',
      term: 2,
      round: 0,
      promiseMs: 1000,
    })
    const outcome = reading(world, 'a')
    await world.settle()
    expect(outcome.state()).toBe('waiting')
  })

  test('forgetLeader rejects with a TypeError when leases are enabled', async () => {
    await using world = await leased()
    await expect(world.at('b').node.forgetLeader()).rejects.toThrow(TypeError)
    expect(rounds(world)).toBeGreaterThan(0)
  })
})

describe('reads after a leader change', () => {
  test('a new leader serves reads only after applying the entries of earlier terms', async () => {
    await using world = await World.of(ids)
    const { machine } = world.at('b')
    machine.isAsync = true
    machine.applies.isShut = true
    watchOutcome(world.at('a').node.propose(text('x')))
    await world.settle()
    await world.elect('b')
    const status = world.at('b').node.status()
    expect(status.commitIndex).toBe(status.lastIndex)
    const outcome = reading(world, 'b')
    await world.settle()
    expect(outcome.state()).toBe('waiting')
    machine.applies.open()
    await world.settle()
    expect(outcome.value()).toBe(status.lastIndex)
    expect(machine.state).toEqual(['x'])
  })
})

describe('read index requests', () => {
  const requests = (world: World): number => only(world.sent, 'read-index').length

  test('are resent, but not at every tick, and only while a read is waiting', async () => {
    await using world = await World.of(ids)
    world.loses = ({ type }) => type === 'read-index'
    const controller = new AbortController()
    reading(world, 'b', controller.signal)
    await world.settle()
    await world.tick(20)
    const sent = requests(world)
    expect(sent).toBeGreaterThan(1)
    expect(sent).toBeLessThan(20)
    controller.abort()
    await world.tick(20)
    expect(requests(world)).toBe(sent)
  })

  test('are resent at the next tick only if the latest one was rejected', async () => {
    await using world = await World.of(ids)
    world.loses = ({ type }) => type === 'read-index-reply'
    for (let count = 0; count < 2; count++) {
      reading(world, 'b')
      await world.settle()
    }
    const counts: number[] = []
    for (const reply of only(world.sent, 'read-index-reply')) {
      await world.deliver({ ...reply, index: -1 })
      await world.tick()
      counts.push(requests(world))
    }
    expect(counts).toEqual([2, 3])
  })

  test('are resent immediately to a new leader', async () => {
    await using world = await World.of(ids)
    world.isolate('a')
    const outcome = reading(world, 'b')
    await world.settle()
    await world.elect('c')
    expect(outcome.state()).toBe('done')
  })

  test('are not completed by a reply with an id that was never sent', async () => {
    await using world = await World.of(ids)
    world.loses = ({ type }) => type === 'read-index-reply'
    const outcome = reading(world, 'b')
    await world.settle()
    const reply = only(world.sent, 'read-index-reply')[0]!
    await world.deliver({ ...reply, id: reply.id + 1 })
    expect(outcome.state()).toBe('waiting')
  })
})

test('reads complete in index order, and each frees one place in maxPendingReads', async () => {
  await using world = await World.of(['a'], { maxPendingReads: 3 })
  const outcomes = [5, 3, 4].map((atLeast) => readingAs(world, 'a', { atLeast }))
  for (let count = 0; count < 2; count++) {
    watchOutcome(world.at('a').node.propose(text('x')))
    await world.settle()
  }
  expect(outcomes.map(({ value }) => value())).toEqual([undefined, 3, 4])
  const later = [9, 9, 9].map((atLeast) => readingAs(world, 'a', { atLeast }))
  await world.settle()
  expect(later.map(({ state }) => state())).toEqual(['waiting', 'waiting', 'failed'])
})

test('a read with { atLeast } does not make the node count as up to date', async () => {
  await using world = await World.of(ids)
  readingAs(world, 'b', { atLeast: 3 })
  watchOutcome(world.at('a').node.propose(text('x')))
  await world.settle()
  world.isolate('b')
  const outcomes = [0, 60_000].map((maxLagMs) => readingAs(world, 'b', { maxLagMs }))
  await world.settle()
  expect(outcomes.map(({ state }) => state())).toEqual(['waiting', 'waiting'])
})

test('a read with { maxLagMs } shares a recent read index that is not applied yet', async () => {
  await using world = await World.of(ids)
  world.loses = ({ to, type }) => to === 'b' && type === 'append-entries'
  watchOutcome(world.at('a').node.propose(text('x')))
  await world.settle()
  reading(world, 'b')
  await world.settle()
  world.timeMs += 100
  const outcome = readingAs(world, 'b', { maxLagMs: 100 })
  await world.settle()
  expect([outcome.state(), only(world.sent, 'read-index').length]).toEqual(['waiting', 1])
})

test('request ids are integers that differ widely between incarnations', async () => {
  await using world = await World.of(ids)
  for (const random of [0.25, 0.5]) {
    world.random = () => random
    await world.restart('b')
    await world.tick()
    reading(world, 'b')
    await world.settle()
  }
  const sent = only(world.sent, 'read-index').map(({ id }) => id)
  expect(sent.map(Number.isSafeInteger)).toEqual([true, true])
  expect(Math.abs(sent[1]! - sent[0]!)).toBeGreaterThan(2 ** 32)
})

test('an unconfirmed read fails with a leader hint, and frees its place', async () => {
  await using world = await World.of(ids, { requestTimeoutTicks: 3, maxPendingReads: 2 })
  world.loses = ({ type }) => type === 'read-index'
  const first = reading(world, 'b')
  await world.tick(2)
  reading(world, 'b')
  await world.tick(2)
  expect(first.error()).toMatchObject({ code: 'UNAVAILABLE', leader: 'a' })
  const later = [reading(world, 'b'), reading(world, 'b')]
  await world.settle()
  expect(later.map(({ state }) => state())).toEqual(['waiting', 'failed'])
})
