import { describe, expect, test } from 'vitest'
import type { RunningNode } from '../../src/index.ts'
import { voters } from '../support/messages.ts'
import { watchOutcome, World } from '../support/world.ts'

const IDS = ['a', 'b', 'c']
const d = { id: 'd', address: 'at-d' }

type Call = (node: RunningNode, options?: { signal: AbortSignal }) => Promise<unknown>

const CHANGES: Record<string, Call> = {
  addMember: (node, options) => node.addMember(d, options),
  replaceMember: (node, options) => node.replaceMember({ old: 'c', replacement: d }, options),
  changeMembership: (node, options) =>
    node.changeMembership([{ type: 'add-learner', peer: d }], options),
}
const CALLS: Record<string, Call> = {
  ...CHANGES,
  transferLeadership: (node, options) => node.transferLeadership(undefined, options),
  'transferLeadership to a given node': (node, options) => node.transferLeadership('c', options),
}

/** Starts three initial members and one joining node, without an election. */
async function startWorld(): Promise<World> {
  const world = new World()
  for (const id of IDS) await world.start(id, { membership: voters(...IDS) })
  await world.start('d', { contacts: [{ id: 'a', address: 'at-a' }] })
  return world
}

describe.each(Object.entries(CALLS))('%s before the first election', (_, call) => {
  test('succeeds on the winner, and names it on the other nodes', async () => {
    await using world = await startWorld()
    const [a, b] = ['a', 'b'].map((id) => watchOutcome(call(world.at(id).node)))
    await world.tick(30, ['a'])
    await world.tick(5)
    expect([a!.state(), a!.error()]).toEqual(['done', undefined])
    expect(b!.error()).toMatchObject({ code: 'NOT_LEADER', leader: 'a' })
  })

  test('fails after the request timeout if no leader is elected', async () => {
    await using world = await startWorld()
    world.isolate('a')
    const outcome = watchOutcome(call(world.at('a').node))
    await world.tick(69, ['a'])
    expect(outcome.state()).toBe('waiting')
    await world.tick(1, ['a'])
    expect(outcome.error()).toMatchObject({ code: 'NOT_LEADER', leader: null })
  })

  test('has no effect if it is aborted', async () => {
    await using world = await startWorld()
    const { node } = world.at('a')
    const controller = new AbortController()
    const outcome = watchOutcome(call(node, controller))
    await world.settle()
    controller.abort('cancelled')
    await world.elect('a')
    expect([outcome.error(), node.status().membership.peers.length]).toEqual(['cancelled', 3])
  })
})

describe.each(Object.entries(CHANGES))('%s on a leader', (_, call) => {
  test('waits until that leader has committed an entry', async () => {
    await using world = await startWorld()
    await world.elect('b')
    world.loses = ({ type, to }) => type === 'append-entries-reply' && to === 'a'
    await world.elect('a')
    const outcome = watchOutcome(call(world.at('a').node))
    await world.tick(2)
    expect(outcome.state()).toBe('waiting')
    world.heal()
    await world.tick(30)
    expect(outcome.state()).toBe('done')
  })

  test('waits for the result of a leadership transfer', async () => {
    await using world = await startWorld()
    await world.elect('a')
    const { node } = world.at('a')
    world.loses = ({ type }) => type === 'timeout-now'
    watchOutcome(node.transferLeadership('b'))
    await world.settle()
    const outcome = watchOutcome(call(node))
    await world.tick(30)
    expect(outcome.state()).toBe('done')
  })
})

test('an immediate membership change does not wait for an election', async () => {
  await using world = await startWorld()
  const { node, warnings } = world.at('a')
  const outcome = watchOutcome(
    node.changeMembership([{ type: 'add-learner', peer: d }], { isImmediate: true }),
  )
  await world.settle()
  expect([outcome.error(), warnings]).toMatchObject([{ code: 'NOT_LEADER' }, []])
})
