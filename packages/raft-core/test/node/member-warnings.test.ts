import { describe, expect, test, vi } from 'vitest'
import type { RunningNode } from '../../src/node/node.ts'
import type { Peer } from '../../src/types.ts'
import { text } from '../support/messages.ts'
import { watchOutcome, World } from '../support/world.ts'

const peer = (id: string, at = id): Peer => ({ id, address: `at-${at}` })
const three = [peer('a'), peer('b'), peer('c')]

const MISTAKES = [
  ['an empty id', peer(''), /member at "at-" has an empty id/],
  ["another member's address", peer('d', 'c'), /"d" has the same address as "c", "at-c"/],
] as const

const ADDITIONS: Record<string, (node: RunningNode, added: Peer) => Promise<unknown>> = {
  addMember: (node, added) => node.addMember(added),
  replaceMember: (node, replacement) => node.replaceMember({ old: 'b', replacement }),
  'add-learner': (node, added) => node.changeMembership([{ type: 'add-learner', peer: added }]),
}

describe.each(MISTAKES)('a member with %s', (_, mistaken, pattern) => {
  const warning = [expect.stringMatching(pattern)]

  test('causes a warning at each start, until it is removed', async () => {
    // Otherwise, the cluster would wait for that member.
    const options = { membership: [...three, mistaken], foundsWithMajority: true }
    await using world = await World.of(['a', 'b', 'c'], options)
    expect(world.at('a').warnings).toEqual(warning)
    expect((await world.restart('b')).warnings).toEqual(warning)

    const { node } = world.at('a')
    const removal = node.changeMembership([{ type: 'remove', id: mistaken.id }])
    await world.tick(5)
    expect((await removal).voters).toEqual(['a', 'b', 'c'])
    expect((await world.restart('b')).warnings).toEqual([])

    world.isolate('c')
    const write = node.propose(text('with two of three'))
    await world.tick(5)
    await expect(write).resolves.toBeDefined()
  })

  test('does not prevent a start if onWarning throws', async () => {
    const { process } = globalThis as unknown as { process: { emitWarning(text: string): void } }
    using emitted = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
    await using world = new World()
    const onWarning = (message: string): never => {
      throw new Error(message)
    }
    const { node } = await world.start('a', { membership: [...three, mistaken], onWarning })
    expect(node.status().membership.peers).toContainEqual(mistaken)
    expect(emitted.mock.calls.map(([message]) => message)).toEqual(warning)
  })

  test.each(Object.entries(ADDITIONS))('causes a warning on the leader in %s', async (__, add) => {
    await using world = await World.of(['a', 'b', 'c'])
    for (const id of ['b', 'a']) watchOutcome(add(world.at(id).node, mistaken))
    await world.settle()
    expect(world.at('a').warnings).toEqual(warning)
    expect(world.at('b').warnings).toEqual([])
    expect(world.at('a').node.status().membership.peers).toContainEqual(mistaken)
  })
})

test('a replacement may have the address of the member that it replaces', async () => {
  await using world = await World.of(['a', 'b', 'c'])
  watchOutcome(world.at('a').node.replaceMember({ old: 'c', replacement: peer('d', 'c') }))
  await world.tick(2)
  expect(world.at('a').warnings).toEqual([])
  const { node, warnings } = await world.restart('b')
  expect(node.status().membership.learners).toEqual(['d'])
  expect(warnings).toEqual([])
})

test('one change may reuse the address of a member that it removes or moves', async () => {
  await using world = await World.of(['a', 'b', 'c'])
  const { node, warnings } = world.at('a')
  const change = node.changeMembership([
    { type: 'add-learner', peer: peer('d', 'b') },
    { type: 'move', peer: peer('b', 'c') },
    { type: 'remove', id: 'c' },
  ])
  await world.tick(5)
  expect((await change).learners).toEqual(['d'])
  expect(warnings).toEqual([])
})

test('several members may have no address', async () => {
  await using world = new World()
  const membership = three.map(({ id }) => ({ id, address: '' }))
  expect((await world.start('a', { membership })).warnings).toEqual([])
})
