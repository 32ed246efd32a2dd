import { describe, expect, test } from 'vitest'
import type { MembershipChange } from '../../src/types.ts'
import { text, voters } from '../support/messages.ts'
import { watchOutcome, World } from '../support/world.ts'

const ids = ['a', 'b', 'c']
/** Seed addresses that a new node uses until it receives the membership. */
const contacts = voters(...ids).peers
const promote = (id: string): MembershipChange => ({ type: 'promote-learner', id })
const addLearner = (id: string): MembershipChange => ({
  type: 'add-learner',
  peer: { id, address: id },
})
const remove = (id: string): MembershipChange => ({ type: 'remove', id })

describe('changeMembership', () => {
  test('resolves only after joint consensus has ended', async () => {
    await using world = await World.of(ids)
    await world.start('d', { contacts })
    await world.start('e', { contacts })
    watchOutcome(world.at('a').node.changeMembership([addLearner('d'), addLearner('e')]))
    await world.tick(3)
    world.isolate('d', 'e')
    const outcome = watchOutcome(
      world.at('a').node.changeMembership([remove('c'), promote('d'), promote('e')]),
    )
    await world.tick(3)
    expect(world.at('a').node.status().membership.outgoing).toEqual(ids)
    expect(outcome.state()).toBe('waiting')
    world.heal()
    await world.tick(3)
    expect(outcome.value()).toMatchObject({ voters: ['a', 'b', 'd', 'e'], outgoing: [] })
  })

  test('an added node receives all earlier commands', async () => {
    await using world = await World.of(ids)
    watchOutcome(world.at('a').node.propose(text('x')))
    await world.start('d', { contacts })
    watchOutcome(world.at('a').node.addMember({ id: 'd', address: 'd' }))
    await world.tick(3)
    expect(world.at('d').machine.state).toEqual(['x'])
    expect(world.at('d').node.status().membership.voters).toEqual(['a', 'b', 'c', 'd'])
  })

  test('rejects with NOT_LEADER and a leader hint on a follower', async () => {
    await using world = await World.of(ids)
    const outcome = watchOutcome(world.at('b').node.changeMembership([remove('c')]))
    await world.settle()
    expect(outcome.error()).toMatchObject({ code: 'NOT_LEADER', leader: 'a' })
  })

  test('rejects with MEMBERSHIP_CHANGE_PENDING while another change is in progress', async () => {
    await using world = await World.of(ids)
    world.isolate('b', 'c')
    const first = watchOutcome(world.at('a').node.changeMembership([addLearner('d')]))
    const second = watchOutcome(world.at('a').node.changeMembership([addLearner('e')]))
    await world.settle()
    expect(second.error()).toMatchObject({ code: 'MEMBERSHIP_CHANGE_PENDING' })
    expect(first.state()).toBe('waiting')
    expect(world.at('a').node.status().membership.learners).toEqual(['d'])
  })

  test('rejects an invalid change with MEMBERSHIP_CHANGE_REFUSED', async () => {
    await using world = await World.of(ids)
    const outcome = watchOutcome(world.at('a').node.changeMembership([addLearner('b')]))
    await world.settle()
    expect(outcome.error()).toMatchObject({ code: 'MEMBERSHIP_CHANGE_REFUSED' })
  })

  test('rejects a stale expectedIndex with MEMBERSHIP_CHANGE_REFUSED', async () => {
    await using world = await World.of(ids)
    const { node } = world.at('a')
    const { membershipIndex: expectedIndex } = node.status()
    const first = watchOutcome(node.changeMembership([remove('c')], { expectedIndex }))
    await world.tick(2)
    const second = watchOutcome(node.changeMembership([remove('b')], { expectedIndex }))
    await world.tick(2)
    expect(first.value()).toMatchObject({ voters: ['a', 'b'] })
    expect(second.error()).toMatchObject({ code: 'MEMBERSHIP_CHANGE_REFUSED' })
  })

  test('rejects with OUTCOME_UNKNOWN if leadership is lost before the change commits', async () => {
    await using world = await World.of(ids)
    world.isolate('a')
    const outcome = watchOutcome(world.at('a').node.changeMembership([addLearner('d')]))
    await world.settle()
    await world.elect('b')
    world.heal()
    await world.tick(3)
    expect(outcome.error()).toMatchObject({ code: 'OUTCOME_UNKNOWN', leader: 'b' })
    expect(world.at('a').node.status().membership).toEqual(voters(...ids))
  })

  test('rejects with OUTCOME_UNKNOWN if the change does not commit in time', async () => {
    await using world = await World.of(ids, { requestTimeoutTicks: 5 })
    world.isolate('a')
    const outcome = watchOutcome(world.at('a').node.changeMembership([addLearner('d')]))
    await world.tick(4)
    expect(outcome.state()).toBe('waiting')
    await world.tick(1)
    expect(outcome.error()).toMatchObject({ code: 'OUTCOME_UNKNOWN', leader: 'a' })
  })

  test('rejects with STOPPED if the node is disposed before the change commits', async () => {
    await using world = await World.of(ids)
    world.isolate('a')
    const outcome = watchOutcome(world.at('a').node.changeMembership([addLearner('d')]))
    await world.settle()
    await world.at('a').node[Symbol.asyncDispose]()
    await world.settle()
    expect(outcome.error()).toMatchObject({ code: 'STOPPED' })
  })

  test('aborting rejects the call but does not cancel the change', async () => {
    await using world = await World.of(ids)
    world.isolate('b', 'c')
    const controller = new AbortController()
    const { node } = world.at('a')
    const outcome = watchOutcome(
      node.changeMembership([remove('c')], { signal: controller.signal }),
    )
    await world.settle()
    const reason = new Error('enough')
    controller.abort(reason)
    await world.settle()
    expect(outcome.error()).toBe(reason)
    world.heal()
    await world.tick(3)
    expect(world.at('b').node.status().membership.voters).toEqual(['a', 'b'])
  })

  test('a leader can remove itself from the cluster', async () => {
    await using world = await World.of(ids)
    const outcome = watchOutcome(world.at('a').node.changeMembership([remove('a')]))
    await world.tick(3)
    expect(outcome.value()).toMatchObject({ voters: ['b', 'c'] })
    expect(world.at('a').node.status().role).toBe('follower')
    expect(['b', 'c'].map((id) => world.at(id).node.status().role)).toContain('leader')
  })

  test('removing a dead member unblocks pending reads', async () => {
    await using world = await World.of(['a', 'b'])
    world.isolate('b')
    const read = watchOutcome(world.at('a').node.read())
    await world.settle()
    expect(read.state()).toBe('waiting')
    const change = watchOutcome(world.at('a').node.changeMembership([remove('b')]))
    await world.settle()
    expect(change.value()).toMatchObject({ voters: ['a'] })
    expect(read.state()).toBe('done')
  })
})
