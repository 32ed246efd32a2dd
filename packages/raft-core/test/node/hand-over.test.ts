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

describe('closing a leader', () => {
  test('transfers leadership immediately and completes accepted proposals', async () => {
    await using world = await World.of(['a', 'b', 'c'], OPTIONS)
    const taken = watchOutcome(world.at('a').node.propose(text('x')))
    expect(await close(world, 'a')).toBe(0)
    expect(taken.state()).toBe('done')
    expect(await world.at('a').node.stopped).toBeNull()
    await Promise.all([world.at('c').node.propose(text('y')), world.settle()])
    expect(world.at('c').machine.state).toEqual(['x', 'y'])
  })

  test('a closing node rejects new requests', async () => {
    await using world = await World.of(['a', 'b', 'c'], OPTIONS)
    const { node } = world.at('a')
    const first = node[Symbol.asyncDispose]()
    await expect(node.propose(text('x'))).rejects.toMatchObject({ code: 'STOPPED' })
    await Promise.all([first, close(world, 'a')])
  })

  test('transfers leadership to another voter if the first target is unresponsive', async () => {
    await using world = await World.of(['a', 'b', 'c'], OPTIONS)
    world.isolate('b')
    expect(await close(world, 'a')).toBe(3)
    expect(world.at('c').node.status().role).toBe('leader')
  })

  test('close() stops waiting after three heartbeats if no other node is running', async () => {
    await using world = await World.of(['a', 'b'], OPTIONS)
    expect(await close(world, 'b')).toBe(0)
    expect(await close(world, 'a')).toBe(3)
  })

  test.each(['timeout-now', 'request-vote-reply'])(
    'close() stops waiting after an election timeout if all %s messages are lost',
    async (lost) => {
      await using world = await World.of(['a', 'b', 'c'], OPTIONS)
      world.loses = ({ type }) => type === lost
      expect(await close(world, 'a')).toBe(OPTIONS.electionTicks)
    },
  )

  test('completes even if the disk fails during the leadership transfer', async () => {
    await using world = await World.of(['a', 'b', 'c'], OPTIONS)
    const { node, storage } = world.at('a')
    storage.appends.failure = new Error('EIO')
    expect(await close(world, 'a')).toBe(0)
    expect(await node.stopped).toBe(storage.appends.failure)
  })
})

test('with a custom environment, a leader closes without a transfer by default', async () => {
  await using world = await World.of(['a', 'b', 'c'])
  await close(world, 'a')
  expect(world.at('b').node.status()).toMatchObject({ leader: 'a', term: 2 })
})
