import { describe, expect, test } from 'vitest'
import { text } from '../support/messages.ts'
import { watchOutcome, World } from '../support/world.ts'

const ids = ['a', 'b', 'c']
const propose = (world: World, id: string, isCommitEnough = true) =>
  watchOutcome(world.at(id).node.propose(text('x'), { isCommitEnough }))

describe('a proposal with isCommitEnough', () => {
  test('resolves on a follower that has not received its entry, unlike other proposals', async () => {
    await using world = await World.of(ids)
    world.loses = ({ type, to }) => type === 'append-entries' && to === 'b'
    const [plain, early] = [propose(world, 'b', false), propose(world, 'b')]
    await world.tick(3)
    expect(early.value()).toEqual({ index: 4, term: 2, result: undefined })
    expect(plain.state()).toBe('waiting')
  })

  test('resolves on a leader whose state machine is blocked', async () => {
    await using world = await World.of(ids)
    const { machine } = world.at('a')
    machine.isAsync = machine.applies.isShut = true
    const outcome = propose(world, 'a')
    await world.tick(3)
    expect(outcome.state()).toBe('done')
  })

  test.each(['a', 'b'])('does not resolve on %s before its entry is committed', async (id) => {
    await using world = await World.of(ids)
    world.loses = ({ type }) => type === 'append-entries'
    const outcome = propose(world, id)
    await world.tick(5)
    expect([world.at('a').node.status().lastIndex, outcome.state()]).toEqual([3, 'waiting'])
  })

  test('does not resolve when a new leader commits another entry at its index', async () => {
    await using world = await World.of(ids)
    world.loses = ({ type }) => type === 'append-entries'
    const outcome = propose(world, 'b')
    await world.tick(2)
    world.loses = ({ type, to }) => type === 'append-entries' && to === 'b'
    await world.elect('c')
    await world.tick(5)
    expect(world.at('c').node.status().commitIndex).toBe(3)
    expect([world.at('c').machine.state, outcome.state()]).toEqual([[], 'waiting'])
  })
})

test('a proposal with isCommitEnough does not resolve when only a minority has stored it', async () => {
  await using world = await World.of([...ids, 'd', 'e'])
  world.isolate('c', 'd', 'e')
  const outcome = propose(world, 'a')
  await world.tick(2)
  expect([world.at('b').node.status().lastIndex, outcome.state()]).toEqual([3, 'waiting'])
})
