import { describe, expect, test } from 'vitest'
import type { MembershipChange } from '../../src/types.ts'
import { text } from '../support/messages.ts'
import { watchOutcome, World } from '../support/world.ts'

const ids = ['a', 'b', 'c']
const remove = (id: string): MembershipChange => ({ type: 'remove', id })

describe('removing a voter', () => {
  test.each<[string, MembershipChange[]]>([
    ['the removal of a follower', [remove('b')]],
    ['the removal of the leader', [remove('a')]],
    ['a demotion', [{ type: 'demote-voter', id: 'b' }]],
    ['a joint change', [remove('a'), remove('b')]],
  ])('%s is rejected if a needed voter has just failed', async (_, changes) => {
    await using world = await World.of(ids)
    const { node } = world.at('a')
    await world.tick(3)
    world.isolate('c')
    const changed = watchOutcome(node.changeMembership(changes))
    await world.tick(20)
    expect(changed.error()).toMatchObject({
      code: 'MEMBERSHIP_CHANGE_REFUSED',
      message: expect.stringMatching(/no quorum without c,.*force/),
    })
    const written = watchOutcome(node.propose(text('x')))
    await world.settle()
    expect([written.state(), node.status().membership.voters]).toEqual(['done', ids])
  })

  test('is rejected if a needed voter replies, but its disk hangs', async () => {
    await using world = await World.of(ids)
    await world.tick(3)
    world.at('c').storage.appends.isShut = true
    const changed = watchOutcome(world.at('a').node.changeMembership([remove('b')]))
    await world.tick(30)
    expect(changed.state()).toBe('waiting')
    await world.tick(45)
    expect(changed.error()).toMatchObject({
      code: 'MEMBERSHIP_CHANGE_REFUSED',
      message: expect.stringContaining('c, which responded but stored no entry'),
    })
  })

  test.each([
    ['the failed voter is removed', ids, 'c'],
    ['a majority of the others works', [...ids, 'd', 'e'], 'b'],
  ])('succeeds without delay if %s', async (_, members, id) => {
    await using world = await World.of(members)
    world.isolate('c')
    const changed = watchOutcome(world.at('a').node.changeMembership([remove(id)]))
    await world.settle()
    expect(changed.value()?.voters).toEqual(members.filter((each) => each !== id))
  })

  test('takes effect without a quorum if force is set', async () => {
    await using world = await World.of(ids)
    world.isolate('c')
    watchOutcome(world.at('a').node.changeMembership([remove('b')], { force: true }))
    await world.settle()
    expect(world.at('a').node.status().membership.voters).toEqual(['a', 'c'])
  })

  test('is dropped if the caller gives up during the check', async () => {
    await using world = await World.of(ids)
    let isWanted = true
    world.isolate('c')
    const options = { isWanted: () => isWanted }
    const changed = watchOutcome(world.at('a').node.changeMembership([remove('b')], options))
    await world.tick(2)
    isWanted = false
    world.heal()
    await world.tick(2)
    expect(changed.error()).toMatchObject({ code: 'PROPOSAL_DROPPED' })
    expect(world.at('a').node.status().membership.voters).toEqual(ids)
  })
})

describe('the time for the quorum check', () => {
  test.each([
    [70, 20],
    [5, 5],
  ])('with requestTimeoutTicks: %i is %i ticks', async (requestTimeoutTicks, ticks) => {
    await using world = await World.of(ids, { requestTimeoutTicks })
    await world.tick(3)
    world.isolate('c')
    const changed = watchOutcome(world.at('a').node.changeMembership([remove('b')]))
    await world.tick(ticks - 1)
    expect(changed.state()).toBe('waiting')
    await world.tick()
    expect(changed.error()).toMatchObject({ code: 'MEMBERSHIP_CHANGE_REFUSED', leader: 'a' })
  })

  test('is not spent on the removal of a learner', async () => {
    await using world = await World.of(ids)
    const { node } = world.at('a')
    watchOutcome(node.changeMembership([{ type: 'demote-voter', id: 'c' }]))
    await world.tick(2)
    world.isolate('a')
    watchOutcome(node.changeMembership([remove('c')]))
    await world.settle()
    expect(node.status().membership.learners).toEqual([])
  })
})

test('a removal has the full request timeout after its quorum check', async () => {
  await using world = await World.of(ids, { requestTimeoutTicks: 18 })
  const { node, machine } = world.at('a')
  machine.isAsync = machine.applies.isShut = true
  watchOutcome(node.propose(text('blocks the leader')))
  await world.tick(3)
  world.isolate('c')
  const changed = watchOutcome(node.changeMembership([remove('b')]))
  await world.tick(5)
  world.heal()
  await world.tick(15)
  expect([node.status().membership.voters, changed.state()]).toEqual([['a', 'c'], 'waiting'])
  await world.tick(18)
  expect(String(changed.error())).toMatch(/within the request timeout$/)
})
