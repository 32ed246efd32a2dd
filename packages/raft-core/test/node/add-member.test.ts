import { describe, expect, test, vi } from 'vitest'
import { Raft } from '../../src/protocol/raft.ts'
import { text, voters } from '../support/messages.ts'
import { watchOutcome, World } from '../support/world.ts'

const ids = ['a', 'b', 'c']
const d = { id: 'd', address: 'at-d' }

/**
 * Starts a three-node cluster with node a as leader. Also starts node d, which is not yet a member
 * and is unreachable.
 */
async function startWorld(): Promise<World> {
  const world = await World.of(ids)
  watchOutcome(world.at('a').node.propose(text('x')))
  await world.start('d', { contacts: [{ id: 'a', address: 'at-a' }] })
  world.isolate('d')
  return world
}

test('addMember can be retried after it times out on an unreachable node', async () => {
  await using world = await startWorld()
  const { node } = world.at('a')
  const first = watchOutcome(node.addMember(d))
  await world.tick(80)
  expect(first.error()).toMatchObject({ code: 'OUTCOME_UNKNOWN' })
  expect(node.status().membership).toMatchObject({ voters: ids, learners: ['d'] })
  const second = watchOutcome(node.addMember(d))
  await world.tick(3)
  world.heal()
  await world.tick(10)
  expect(second.value()).toMatchObject({ voters: [...ids, 'd'], learners: [] })
  expect(world.at('d').machine.state).toEqual(world.at('a').machine.state)
  expect(await node.addMember(d)).toEqual(second.value())
})

test('addMember does not promote a learner after the leader has changed', async () => {
  await using world = await startWorld()
  const outcome = watchOutcome(world.at('a').node.addMember(d))
  await world.tick(2)
  await world.elect('b')
  expect(outcome.error()).toMatchObject({
    code: 'OUTCOME_UNKNOWN',
    message: expect.stringContaining('leadership changed'),
  })
  world.heal()
  await world.tick(10)
  expect(world.at('b').node.status().membership).toMatchObject({ voters: ids, learners: ['d'] })
})

test('addMember retries promoting a learner that has fallen behind', async () => {
  await using world = await startWorld()
  const outcome = watchOutcome(world.at('a').node.addMember(d))
  await world.tick(2)
  using _ = vi
    .spyOn(Raft.prototype, 'changeMembership')
    .mockReturnValueOnce({ refused: 'invalid', why: 'd has not caught up with the leader' })
  world.heal()
  await world.tick(10)
  expect(outcome.value()?.voters).toEqual([...ids, 'd'])
})

test('a learner with a stalled disk is not promoted, even if it is only slightly behind', async () => {
  await using world = await startWorld()
  const { node } = world.at('a')
  world.heal()
  watchOutcome(node.changeMembership([{ type: 'add-learner', peer: d }]))
  await world.tick(5)
  world.at('d').storage.appends.isShut = true
  watchOutcome(node.propose(text('y')))
  await world.tick(1)
  const outcome = watchOutcome(node.addMember(d))
  await world.tick(20)
  const { voters } = node.status().membership
  world.at('d').storage.appends.open()
  await world.tick(5)
  expect([voters, outcome.value()?.voters]).toEqual([ids, [...ids, 'd']])
})

test('addMember fails while a membership change for the same node is pending', async () => {
  await using world = await startWorld()
  const { node } = world.at('a')
  world.isolate('a')
  watchOutcome(node.changeMembership([{ type: 'add-learner', peer: d }]))
  await world.settle()
  await expect(node.addMember(d)).rejects.toMatchObject({ code: 'MEMBERSHIP_CHANGE_PENDING' })
})

test.each([
  ['b', d, { code: 'NOT_LEADER', leader: 'a' }],
  ['a', { id: 'b', address: 'elsewhere' }, { code: 'MEMBERSHIP_CHANGE_REFUSED' }],
  ['a', 'd' as never, { name: 'TypeError' }],
])(
  'addMember rejects an invalid request (node: %s, peer: %o, error: %o)',
  async (id, peer, error) => {
    await using world = await startWorld()
    await expect(world.at(id).node.addMember(peer)).rejects.toMatchObject(error)
  },
)

test("addMember rejects a member's id at another address", async () => {
  await using world = await startWorld()
  const outcome = watchOutcome(world.at('a').node.addMember({ id: 'b', address: 'at-d' }))
  await world.tick(2)
  expect(outcome.error()).toMatchObject({ code: 'MEMBERSHIP_CHANGE_REFUSED' })
  expect(world.at('a').node.status().membership.peers).toContainEqual({ id: 'b', address: 'at-b' })
})

describe('a learner whose catch-up rounds take an election timeout', () => {
  /** Lets d write one batch per `ticks`, while the log grows. Returns the batches until it is a voter. */
  async function countRounds(ticks: number): Promise<number> {
    await using world = await startWorld()
    const { node } = world.at('a')
    const { appends } = world.at('d').storage
    world.heal()
    watchOutcome(node.changeMembership([{ type: 'add-learner', peer: d }]))
    await world.tick(3)
    watchOutcome(node.reconfigure({ electionTicks: 3 }))
    appends.isShut = true
    watchOutcome(node.propose(text('first')))
    await world.settle()
    watchOutcome(node.addMember(d))
    let rounds = 0
    for (; !node.status().membership.voters.includes('d') && rounds < 20; rounds++) {
      watchOutcome(node.propose(text('more')))
      await world.tick(ticks)
      appends.open()
      appends.isShut = true
      await world.settle()
    }
    return rounds
  }

  test('is promoted only after ten rounds, unlike a faster one', async () => {
    expect([await countRounds(2), await countRounds(3)]).toEqual([1, 10])
  })
})

test('addMember names a learner that belongs to another cluster', async () => {
  await using world = await World.of(['a'], { requestTimeoutTicks: 15 })
  await world.start('d', { membership: voters('d') })
  const outcome = watchOutcome(world.at('a').node.addMember(d))
  await world.tick(20)
  expect(String(outcome.error())).toContain('d belongs to another cluster')
})

test('addMember does not retry a promotion that is rejected for another reason', async () => {
  await using world = await startWorld()
  const outcome = watchOutcome(world.at('a').node.addMember(d))
  await world.tick(2)
  using _ = vi
    .spyOn(Raft.prototype, 'changeMembership')
    .mockReturnValueOnce({ refused: 'pending', why: 'another change is in progress' })
  world.heal()
  await world.tick(10)
  expect(outcome.error()).toMatchObject({ code: 'MEMBERSHIP_CHANGE_PENDING', leader: 'a' })
})

test('addMember changes nothing for a voter, even if it is unreachable', async () => {
  await using world = await World.of(ids)
  const { node } = world.at('a')
  world.isolate('c')
  watchOutcome(node.propose(text('x')))
  await world.settle()
  const outcome = watchOutcome(node.addMember({ id: 'c', address: 'at-c' }))
  await world.settle()
  expect(outcome.value()).toEqual(voters(...ids))
})

test("addMember counts a learner's downtime only from its last reply", async () => {
  await using world = await startWorld()
  const { node } = world.at('a')
  world.heal()
  watchOutcome(node.reconfigure({ requestTimeoutTicks: 5 }))
  watchOutcome(node.changeMembership([{ type: 'add-learner', peer: d }]))
  await world.tick(3)
  world.at('d').storage.appends.isShut = true
  watchOutcome(node.propose(text('y')))
  await world.settle()
  const outcome = watchOutcome(node.addMember(d))
  await world.tick(8)
  expect(outcome.state()).toBe('waiting')
})

describe('the explicit promotion of a learner that is loading', () => {
  const promote = [{ type: 'promote-learner', id: 'd' }] as const

  async function startLoading(): Promise<World> {
    const world = await startWorld()
    const { machine } = world.at('d')
    machine.isAsync = machine.applies.isShut = true
    world.heal()
    watchOutcome(world.at('a').node.changeMembership([{ type: 'add-learner', peer: d }]))
    await world.tick(3)
    return world
  }

  test('is rejected after an election timeout', async () => {
    await using world = await startLoading()
    const outcome = watchOutcome(world.at('a').node.changeMembership(promote))
    await world.tick(10)
    expect(outcome.error()).toMatchObject({
      code: 'MEMBERSHIP_CHANGE_REFUSED',
      message: expect.stringMatching(/^d .*still loading/),
    })
  })

  test('is rejected at every moment, even if its snapshot does not list it', async () => {
    await using world = await World.of(ids, { keepEntries: 0 })
    const { node } = world.at('a')
    watchOutcome(node.propose(text('x')))
    await world.settle()
    watchOutcome(node.snapshot())
    const { machine } = await world.start('d', { contacts: [{ id: 'a', address: 'at-a' }] })
    vi.spyOn(machine, 'restore').mockImplementation(() => machine.applies.pass())
    machine.applies.isShut = true
    // The call is queued together with each reply of the learner.
    world.loses = ({ from }) => {
      if (from === 'd') watchOutcome(node.changeMembership(promote))
      return false
    }
    watchOutcome(node.changeMembership([{ type: 'add-learner', peer: d }]))
    await world.tick(15)
    expect(world.at('d').node.status().isRestoring).toBe(true)
    expect(node.status().membership.learners).toEqual(['d'])
  })

  test('succeeds if the learner has finished since its latest reply', async () => {
    await using world = await startLoading()
    world.at('d').machine.applies.open()
    await world.settle()
    const outcome = watchOutcome(world.at('a').node.changeMembership(promote))
    await world.tick(2)
    expect(outcome.value()?.voters).toContain('d')
  })
})
