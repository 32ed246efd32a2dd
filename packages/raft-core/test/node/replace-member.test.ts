import { describe, expect, test } from 'vitest'
import { text } from '../support/messages.ts'
import { watchOutcome, World } from '../support/world.ts'

const ids = ['a', 'b', 'c']
const d = { id: 'd', address: 'at-d' }

/** Starts a cluster with leader a, follower b and failed member c, plus an empty node d. */
async function missingC(): Promise<World> {
  const world = await World.of(ids)
  for (let i = 0; i < 5; i++) watchOutcome(world.at('a').node.propose(text(`${i}`)))
  await world.settle()
  await world.start('d', { contacts: [{ id: 'a', address: 'at-a' }] })
  world.isolate('c')
  return world
}

describe('replaceMember', () => {
  test('adds the new node as a learner, then replaces the old member through joint consensus', async () => {
    await using world = await missingC()
    const { node, events } = world.at('a')
    const outcome = watchOutcome(node.replaceMember({ old: 'c', replacement: d }))
    await world.tick(8)
    expect(outcome.value()).toMatchObject({
      voters: ['a', 'b', 'd'],
      learners: [],
      outgoing: [],
      removed: [{ id: 'c' }],
    })
    const steps = events.flatMap((event) =>
      event.type === 'membership-changed'
        ? [[event.membership.voters, event.membership.outgoing, event.membership.learners]]
        : [],
    )
    expect(steps.slice(-3)).toEqual([
      [ids, [], ['d']],
      [['a', 'b', 'd'], ids, []],
      [['a', 'b', 'd'], [], []],
    ])
    expect(world.at('d').machine.state).toEqual(world.at('a').machine.state)
  })

  test('does not promote the new node before it has caught up', async () => {
    await using world = await missingC()
    world.isolate('c', 'd')
    const outcome = watchOutcome(world.at('a').node.replaceMember({ old: 'c', replacement: d }))
    await world.tick(30)
    expect(outcome.state()).toBe('waiting')
    expect(world.at('a').node.status().membership).toMatchObject({ voters: ids, learners: ['d'] })
    expect(
      world
        .at('a')
        .node.status()
        .peers.map(({ id, part }) => [id, part]),
    ).toEqual([
      ['b', 'voter'],
      ['c', 'voter'],
      ['d', 'learner'],
    ])
    world.isolate('c')
    await world.tick(10)
    expect(outcome.value()?.voters).toEqual(['a', 'b', 'd'])
  })

  test('rejects with OUTCOME_UNKNOWN if the new node does not respond in time', async () => {
    await using world = await missingC()
    await world.tick(1)
    watchOutcome(world.at('a').node.reconfigure({ requestTimeoutTicks: 12 }))
    world.isolate('c', 'd')
    const outcome = watchOutcome(world.at('a').node.replaceMember({ old: 'c', replacement: d }))
    await world.tick(11)
    expect(outcome.state()).toBe('waiting')
    await world.tick(2)
    expect(outcome.error()).toMatchObject({ code: 'OUTCOME_UNKNOWN', leader: 'a' })
  })

  test('keeps the old member if the new one is removed while it catches up', async () => {
    await using world = await missingC()
    world.isolate('c', 'd')
    const { node } = world.at('a')
    const outcome = watchOutcome(node.replaceMember({ old: 'c', replacement: d }))
    await world.tick(3)
    watchOutcome(node.changeMembership([{ type: 'remove', id: 'd' }]))
    await world.settle()
    world.isolate('c')
    await world.tick(30)
    expect(node.status().membership.voters).toEqual(ids)
    expect(outcome.state()).not.toBe('waiting')
  })

  test('resumes an interrupted replacement', async () => {
    await using world = await missingC()
    world.isolate('c', 'd')
    const abort = new AbortController()
    const replacing = { old: 'c', replacement: d }
    const first = watchOutcome(
      world.at('a').node.replaceMember(replacing, { signal: abort.signal }),
    )
    await world.tick(5)
    abort.abort(new Error('enough'))
    await world.settle()
    expect(first.error()).toMatchObject({ message: 'enough' })
    world.isolate('c')
    const second = watchOutcome(world.at('a').node.replaceMember(replacing))
    await world.tick(10)
    const third = watchOutcome(world.at('a').node.replaceMember(replacing))
    await world.settle()
    expect([second.value()?.voters, third.value()?.voters]).toEqual([
      ['a', 'b', 'd'],
      ['a', 'b', 'd'],
    ])
  })

  test.each([
    ['if the old member is unknown', 'a', 'x', 'MEMBERSHIP_CHANGE_REFUSED'],
    ['on a follower', 'b', 'c', 'NOT_LEADER'],
  ])('replaceMember() is rejected %s', async (_, at, old, code) => {
    await using world = await missingC()
    const outcome = watchOutcome(world.at(at).node.replaceMember({ old, replacement: d }))
    await world.tick(3)
    expect(outcome.error()).toMatchObject({ code })
  })

  test.each([
    ['the old member itself', 'c', { id: 'c', address: 'at-c' }],
    ['the old id at a new address', 'c', { id: 'c', address: 'at-d' }],
    ['an existing voter', 'c', { id: 'b', address: 'at-b' }],
    ['a voter, and the old id is mistyped', 'x', { id: 'b', address: 'at-b' }],
  ])('rejects without a change if the replacement is %s', async (_, old, replacement) => {
    await using world = await missingC()
    world.heal()
    const { node } = world.at('a')
    const outcome = watchOutcome(node.replaceMember({ old, replacement }))
    await world.tick(10)
    expect(outcome.error()).toMatchObject({ code: 'MEMBERSHIP_CHANGE_REFUSED' })
    expect(node.status().membershipIndex).toBe(1)
  })

  test('completes if the old member is removed while the new node catches up', async () => {
    await using world = await missingC()
    world.isolate('c', 'd')
    const { node } = world.at('a')
    const first = watchOutcome(node.replaceMember({ old: 'c', replacement: d }))
    await world.tick(2)
    watchOutcome(node.changeMembership([{ type: 'remove', id: 'c' }]))
    await world.tick(2)
    const retry = watchOutcome(node.replaceMember({ old: 'c', replacement: d }))
    await world.settle()
    expect(retry.error()).toMatchObject({ message: expect.stringContaining('call addMember') })
    world.isolate('c')
    await world.tick(10)
    expect(first.value()?.voters).toEqual(['a', 'b', 'd'])
  })
})

test("the leader's status includes each peer's replication progress", async () => {
  await using world = await missingC()
  world.at('b').storage.appends.isShut = true
  watchOutcome(world.at('a').node.propose(new Uint8Array(100)))
  await world.tick(5)
  const [b, c] = world.at('a').node.status().peers
  expect(b).toMatchObject({ id: 'b', part: 'voter', state: 'replicate', snapshot: null })
  expect(b).toMatchObject({ inflightMessages: 1, inflightBytes: 100, silentTicks: 0 })
  expect(b?.nextIndex).toBe((b?.matchIndex ?? 0) + 2)
  expect(c?.silentTicks).toBeGreaterThanOrEqual(5)
  world.at('b').storage.appends.open()
})

test("the leader's status includes snapshot transfer progress", async () => {
  await using world = await World.of(ids, { snapshotEntries: 5, keepEntries: 0 })
  world.isolate('c')
  for (let i = 0; i < 9; i++) watchOutcome(world.at('a').node.propose(text(`${i}`)))
  await world.settle()
  world.at('c').storage.snapshotWrites.isShut = true
  world.heal()
  await world.tick(4)
  const { snapshotIndex, peers } = world.at('a').node.status()
  world.at('c').storage.snapshotWrites.open()
  await world.tick(3)
  const { bytes } = world.at('a').storage.disk.snapshot!
  expect(peers[1]?.state).toBe('snapshot')
  expect(peers[1]?.snapshot).toEqual({
    index: snapshotIndex,
    sentBytes: bytes.length,
    totalBytes: bytes.length,
  })
})

test('replaceMember replaces a learner with a learner', async () => {
  await using world = await missingC()
  const { node } = world.at('a')
  watchOutcome(node.changeMembership([{ type: 'demote-voter', id: 'c' }]))
  await world.tick(2)
  const outcome = watchOutcome(node.replaceMember({ old: 'c', replacement: d }))
  await world.tick(8)
  expect(outcome.value()).toMatchObject({ voters: ['a', 'b'], learners: ['d'] })
})

test.each([
  ['c', 'c', 'c cannot replace itself'],
  ['x', 'd', 'x is not a member'],
  ['c', 'b', 'b is already a voter'],
])('replaceMember explains why %s cannot be replaced with %s', async (old, id, message) => {
  await using world = await missingC()
  const { node } = world.at('a')
  const outcome = watchOutcome(
    node.replaceMember({ old, replacement: { id, address: `at-${id}` } }),
  )
  await world.settle()
  expect([String(outcome.error()), node.status().membershipIndex]).toEqual([
    expect.stringContaining(message),
    1,
  ])
})

test('replaceMember replaces a second member after the first', async () => {
  await using world = await missingC()
  const { node } = world.at('a')
  watchOutcome(node.changeMembership([{ type: 'remove', id: 'c' }]))
  await world.tick(2)
  const outcome = watchOutcome(node.replaceMember({ old: 'b', replacement: d }))
  await world.tick(8)
  expect(outcome.value()?.voters).toEqual(['a', 'd'])
})
