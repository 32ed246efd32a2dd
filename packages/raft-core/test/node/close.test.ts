import { describe, expect, test } from 'vitest'
import { text } from '../support/messages.ts'
import { watchOutcome, World } from '../support/world.ts'

const OPTIONS = { handOver: true, electionTicks: 10 }

/** Closes a node, and returns how many ticks that took. */
async function close(world: World, id: string): Promise<number> {
  const closing = watchOutcome(world.at(id).node.close())
  await world.settle()
  let ticks = 0
  for (; closing.state() === 'waiting' && ticks < 100; ticks++) await world.tick()
  expect(closing.state()).toBe('done')
  return ticks
}

describe('close() lets pending calls finish', () => {
  test.each([
    ['the leader', 'a'],
    ['a follower', 'b'],
  ])('on %s', async (_, id) => {
    await using world = await World.of(['a', 'b', 'c'], OPTIONS)
    const { node } = world.at(id)
    const calls = [node.propose(text('x')), node.read(), node.propose(text('y'))]
    const outcome = watchOutcome(Promise.all(calls))
    await close(world, id)
    expect(outcome.state()).toBe('done')
    expect(world.at(id).machine.state).toEqual(['x', 'y'])
  })

  test('on a follower, during a leadership transfer', async () => {
    await using world = await World.of(['a', 'b', 'c'], OPTIONS)
    const transfer = world.at('a').node.transferLeadership('c')
    const proposal = watchOutcome(world.at('b').node.propose(text('x')))
    await close(world, 'b')
    await transfer
    expect(proposal.state()).toBe('done')
    expect(world.at('c').machine.state).toEqual(['x'])
  })

  test('on a sole voter that has not elected itself yet', async () => {
    await using world = await World.of(['a'], OPTIONS)
    const { storage } = world.at('a')
    await close(world, 'a')
    // The node must be closed before its first iteration.
    const starting = world.start('a', OPTIONS, storage.disk)
    while (world.at('a').storage === storage) await Promise.resolve()
    const { node } = world.at('a')
    expect(node.status().leader).toBeNull()
    const proposal = watchOutcome(node.propose(text('x')))
    await Promise.all([close(world, 'a'), starting])
    expect(proposal.state()).toBe('done')
  })

  test('a slow state machine does not delay the leadership transfer', async () => {
    await using world = await World.of(['a', 'b', 'c'], OPTIONS)
    const { node, machine } = world.at('a')
    machine.isAsync = true
    machine.applies.isShut = true
    const proposal = watchOutcome(node.propose(text('x')))
    const closing = watchOutcome(node.close())
    await world.settle()
    expect(world.at('c').node.status().leader).toMatch(/[bc]/)
    expect(closing.state()).toBe('waiting')
    machine.applies.open()
    await world.settle()
    expect([proposal.state(), closing.state()]).toEqual(['done', 'done'])
  })
})

describe('the wait of close()', () => {
  test.each(['a', 'b'])('on %s lasts one election timeout, including a transfer', async (id) => {
    await using world = await World.of(['a', 'b', 'c'], OPTIONS)
    world.isolate(id)
    const proposal = watchOutcome(world.at(id).node.propose(text('x')))
    expect(await close(world, id)).toBe(OPTIONS.electionTicks)
    expect(proposal.error()).toMatchObject({ code: 'STOPPED' })
    expect(proposal.error()).not.toHaveProperty('reason')
  })

  test('is skipped by a node without a leader', async () => {
    await using world = await World.of(['a', 'b', 'c'], OPTIONS)
    world.isolate('b')
    await world.tick(2 * OPTIONS.electionTicks)
    const proposal = watchOutcome(world.at('b').node.propose(text('x')))
    expect(await close(world, 'b')).toBe(0)
    expect(proposal.error()).toMatchObject({ code: 'STOPPED' })
  })

  test('is skipped by default with a custom environment', async () => {
    await using world = await World.of(['a', 'b', 'c'])
    world.isolate('b')
    const proposal = watchOutcome(world.at('b').node.propose(text('x')))
    expect(await close(world, 'b')).toBe(0)
    expect(proposal.error()).toMatchObject({ code: 'STOPPED' })
  })

  test('does not include a new member that is catching up', async () => {
    await using world = await World.of(['a'], OPTIONS)
    const adding = watchOutcome(world.at('a').node.addMember({ id: 'b', address: 'b' }))
    await world.settle()
    expect(await close(world, 'a')).toBe(0)
    expect(adding.error()).toMatchObject({ code: 'STOPPED' })
  })
})

describe('a new call has the reason no-effect', () => {
  const noEffect = { code: 'STOPPED', reason: 'no-effect' }

  test('while the node closes, and afterwards', async () => {
    await using world = await World.of(['a', 'b', 'c'], OPTIONS)
    const { node } = world.at('a')
    const closing = node.close()
    await expect(node.propose(text('x'))).rejects.toMatchObject(noEffect)
    await Promise.all([closing, close(world, 'a')])
    await expect(node.read()).rejects.toMatchObject(noEffect)
    expect(world.at('b').machine.state).toEqual([])
  })

  test('after a failure, which is its cause', async () => {
    await using world = await World.of(['a'], OPTIONS)
    const { node, storage } = world.at('a')
    const cause = new Error('EIO')
    storage.appends.failure = cause
    const pending = watchOutcome(node.propose(text('x')))
    await world.settle()
    expect(pending.error()).not.toHaveProperty('reason')
    await expect(node.propose(text('y'))).rejects.toMatchObject({ ...noEffect, cause })
  })
})
