import { describe, expect, test } from 'vitest'
import { text, timeoutNow } from '../support/messages.ts'
import { watchOutcome, World } from '../support/world.ts'

/**
 * Makes each node reachable only at the address given in `places`. Messages sent to any other
 * address are reported as lost.
 */
function reachAt(world: World, places: Record<string, string>): void {
  world.loses = ({ from, to }) => {
    const address = world.peers.get(from)?.find(({ id }) => id === to)?.address
    if (address === (places[to] ?? `at-${to}`)) return false
    world.receiver(from).onUnreachable(to)
    return true
  }
}

const addressIn = (world: World, at: string, id: string): string | undefined =>
  world
    .at(at)
    .node.status()
    .membership.peers.find((peer) => peer.id === id)?.address

describe('a member that restarts at another address', () => {
  test("the membership is updated with the member's new address", async () => {
    await using world = await World.of(['a', 'b', 'c'])
    reachAt(world, { c: 'new:1' })
    await world.restart('c', { address: 'new:1' })
    await world.tick(60)
    for (const id of ['a', 'b', 'c']) expect(addressIn(world, id, 'c')).toBe('new:1')
    const written = watchOutcome(world.at('c').node.propose(text('from there')))
    await world.tick(3)
    expect(written.state()).toBe('done')
  })

  test('a member with a new address still counts towards the quorum', async () => {
    await using world = await World.of(['a', 'b', 'c'])
    await world.at('b').node[Symbol.asyncDispose]()
    reachAt(world, { b: 'nowhere', c: 'new:1' })
    await world.restart('c', { address: 'new:1' })
    await world.restart('a')
    await world.tick(120, ['a', 'c'])
    expect(addressIn(world, 'a', 'c')).toBe('new:1')
    const written = watchOutcome(world.at('a').node.propose(text('by two of three')))
    await world.tick(10, ['a', 'c'])
    expect(written.state()).toBe('done')
  })

  test('a leader updates its own address in the membership', async () => {
    await using world = await World.of(['a', 'b', 'c'])
    reachAt(world, { c: 'new:1' })
    await world.restart('c', { address: 'new:1' })
    await world.tick(60)
    await world.restart('c', { address: 'newer:1' })
    reachAt(world, { c: 'newer:1' })
    const { term } = world.at('c').node.status()
    await world.deliver(timeoutNow({ from: 'a', to: 'c', term }))
    await world.tick(60, ['c'])
    expect(world.at('c').node.status().role).toBe('leader')
    await world.tick(5)
    for (const id of ['a', 'b', 'c']) expect(addressIn(world, id, 'c')).toBe('newer:1')
  })

  test('the membership does not change if a member restarts at the same address', async () => {
    await using world = await World.of(['a', 'b', 'c'])
    const before = world.at('a').node.status().membershipIndex
    await world.restart('c', { address: 'at-c' })
    await world.tick(60)
    expect(world.at('a').node.status().membershipIndex).toBe(before)
    expect(addressIn(world, 'a', 'c')).toBe('at-c')
  })
})
