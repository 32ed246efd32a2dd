import { describe, expect, test } from 'vitest'
import type { NodeStatus } from '../../src/node/status.ts'
import { Watchers } from '../../src/node/watchers.ts'
import { voters } from '../support/messages.ts'
import { macrotask, watchOutcome, World } from '../support/world.ts'

const ids = ['a', 'b', 'c']

describe('watch', () => {
  const status = { role: 'follower', term: 2, leader: 'a', membership: voters(...ids) } as const

  test.each<Partial<NodeStatus>>([
    { role: 'candidate' },
    { term: 3 },
    { leader: null },
    { membership: voters('a') },
  ])('yields once if only one field changes (%#)', async (change) => {
    const watchers = new Watchers(status)
    const changes = watchers.watch(() => status as NodeStatus, {})
    await changes.next()
    const yielded: string[] = []
    for (let iteration = 0; iteration < 2; iteration++) {
      const next = watchOutcome(changes.next())
      watchers.notifyIfChanged({ ...status, ...change })
      await macrotask()
      yielded.push(next.state())
    }
    expect(yielded).toEqual(['done', 'waiting'])
  })

  test('yields nothing on a stopped node, and validates its options', async () => {
    await using world = await World.of(['a'])
    const { node } = world.at('a')
    await node.close()
    expect(await node.watch()[Symbol.asyncIterator]().next()).toMatchObject({ done: true })
    expect(() => node.watch(null as never)).toThrow('options must be an object')
  })
})

test('aborting a watch ends it without a status change', async () => {
  await using world = await World.of(['a'])
  const controller = new AbortController()
  const changes = world.at('a').node.watch({ signal: controller.signal })[Symbol.asyncIterator]()
  await changes.next()
  const next = watchOutcome(changes.next())
  await world.settle()
  controller.abort('enough')
  await world.settle()
  expect(next.error()).toBe('enough')
})
