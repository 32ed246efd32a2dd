import { describe, expect, test } from 'vitest'
import type { StartNodeOptions } from '../../src/node/node.ts'
import { bootstrapMembership } from '../../src/types.ts'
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

  test('an empty address does not replace the address in the membership', async () => {
    await using world = await World.of(['a', 'b', 'c'])
    await world.restart('c', { address: '' })
    await world.tick(60)
    expect(addressIn(world, 'a', 'c')).toBe('at-c')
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

test('a member that has not yet restarted at its new address stays reachable when it leads', async () => {
  await using world = await World.of(['a', 'b', 'c'])
  await world.at('b').node[Symbol.asyncDispose]()
  reachAt(world, { b: 'nowhere' })
  const peer = { id: 'c', address: 'new:1' }
  watchOutcome(world.at('a').node.changeMembership([{ type: 'move', peer }]))
  await world.tick(60, ['a', 'c'])
  expect(addressIn(world, 'c', 'c')).toBe('new:1')
  await world.elect('c')
  await world.tick(60, ['a', 'c'])
  const written = watchOutcome(world.at('a').node.propose(text('by two of three')))
  await world.tick(2, ['a', 'c'])
  expect([written.state(), world.at('c').node.status().role]).toEqual(['done', 'leader'])
})

describe('several members that restart at other addresses', () => {
  const ids = ['a', 'b', 'c']
  const peersOf = (moved: readonly string[]) =>
    ids.map((id) => ({ id, address: `${moved.includes(id) ? 'new' : 'at'}-${id}` }))

  /** Restarts all members, elects b, and checks that each member can write. */
  async function restartAll(
    world: World,
    moved: readonly string[],
    options: (address: string) => Partial<StartNodeOptions<string>>,
  ): Promise<void> {
    const peers = peersOf(moved)
    reachAt(world, Object.fromEntries(peers.map(({ id, address }) => [id, address])))
    for (const { id, address } of peers)
      await world.restart(id, { ...options(address), electionTicks: id === 'b' ? 10 : 20 })
    await world.tick(150)
    const writes = ids.map((id) => watchOutcome(world.at(id).node.propose(text(id))))
    await world.tick(2)
    expect(writes.map((write) => write.state())).toEqual(['done', 'done', 'done'])
  }

  test.each([[['b', 'c']], [ids]])('recover through contacts (%j)', async (moved) => {
    await using world = await World.of(ids)
    const contacts = peersOf(moved)
    await restartAll(world, moved, (address) => ({ address, contacts }))
    for (const id of ids) expect(world.at(id).node.status().membership.peers).toEqual(contacts)
  })

  test('recover through a changed membership option', async () => {
    await using world = await World.of(ids)
    await restartAll(world, ids, () => ({ membership: bootstrapMembership(peersOf(ids)) }))
  })

  test('can move one at a time, with the final addresses as contacts', async () => {
    await using world = await World.of(ids)
    reachAt(world, { b: 'new-b' })
    const { warnings } = await world.restart('b', { address: 'new-b', contacts: peersOf(ids) })
    await world.tick(50)
    expect([addressIn(world, 'a', 'b'), warnings]).toEqual(['new-b', []])
  })

  test('an outdated contact is not tried once the stored address has worked', async () => {
    await using world = await World.of(ids)
    await world.restart('b', { contacts: peersOf(ids) })
    world.receiver('b').onUp?.('c')
    await world.settle()
    for (const id of ['a', 'c']) world.receiver('b').onDown?.(id)
    await world.settle()
    expect(world.peers.get('b')).toContainEqual({ id: 'c', address: 'at-c' })
    expect(world.peers.get('b')).toContainEqual({ id: 'a', address: 'new-a' })
  })

  test('each address is tried for longer if neither connects in an election timeout', async () => {
    await using world = await World.of(ids)
    reachAt(world, { a: 'nowhere', c: 'nowhere' })
    await world.restart('b', { contacts: peersOf(ids) })
    await world.tick(200, ['b'])
    const seen: unknown[] = []
    for (let tick = 0; tick < 30; tick++) {
      world.receiver('b').onUnreachable('a')
      await world.tick(1, ['b'])
      const address = world.peers.get('b')?.find(({ id }) => id === 'a')?.address
      if (address !== seen.at(-1)) seen.push(address)
    }
    expect(seen.length).toBeLessThanOrEqual(2)
  })
})
