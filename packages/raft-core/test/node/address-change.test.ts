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

describe('a member that still runs at its old address stays reachable', () => {
  const live = ['a', 'c']

  /** Starts a connected cluster that a leads. */
  async function connect(): Promise<World> {
    const world = await World.of(['a', 'b', 'c'])
    for (const from of ['a', 'b']) world.receiver(from).onUp?.('c')
    await world.settle()
    return world
  }

  async function connectAndStopB(): Promise<World> {
    const world = await connect()
    await world.at('b').node[Symbol.asyncDispose]()
    reachAt(world, { b: 'nowhere' })
    return world
  }

  async function moveC(world: World, via: string, address: string, ids = live): Promise<void> {
    watchOutcome(
      world.at(via).node.changeMembership([{ type: 'move', peer: { id: 'c', address } }]),
    )
    await world.tick(100, ids)
    expect(addressIn(world, 'c', 'c')).toBe(address)
  }

  async function expectWrite(world: World, via: string): Promise<void> {
    await world.tick(100, [via, 'c'])
    const written = watchOutcome(world.at(via).node.propose(text('by two of three')))
    await world.tick(2, [via, 'c'])
    expect(written.state()).toBe('done')
  }

  test('if it becomes the leader', async () => {
    await using world = await connectAndStopB()
    await moveC(world, 'a', 'new:1')
    await world.elect('c')
    await expectWrite(world, 'a')
    expect(world.at('c').node.status().role).toBe('leader')
  })

  test('if it leads during the change', async () => {
    await using world = await connectAndStopB()
    await world.elect('c')
    await moveC(world, 'c', 'new:1')
    await expectWrite(world, 'a')
  })

  test('if its address changes twice', async () => {
    await using world = await connectAndStopB()
    await moveC(world, 'a', 'new:1')
    await world.elect('a')
    await moveC(world, 'a', 'newer:1')
    await expectWrite(world, 'a')
  })

  test('for a member that has missed the change', async () => {
    await using world = await connect()
    reachAt(world, {})
    const isMisaddressed = world.loses
    world.loses = (message) => [message.from, message.to].includes('b') || isMisaddressed(message)
    await moveC(world, 'a', 'new:1')
    reachAt(world, { a: 'nowhere' })
    await expectWrite(world, 'b')
  })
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
