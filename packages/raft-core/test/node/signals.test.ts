import { describe, expect, test, vi } from 'vitest'
import type { RaftNode } from '../../src/node/node.ts'
import { text, voters } from '../support/messages.ts'
import { watchOutcome, World } from '../support/world.ts'

describe.each<[string, (node: RaftNode, signal: AbortSignal) => Promise<unknown>]>([
  ['propose', (node, signal) => node.propose(text('x'), { signal })],
  ['read', (node, signal) => node.read({ signal })],
  ['snapshot', (node, signal) => node.snapshot({ signal })],
  [
    'watch',
    async (node, signal) => {
      for await (const { role } of node.watch({ signal })) if (role === 'leader') return
    },
  ],
])('%s with a long-lived signal', (_, call) => {
  test('shares one listener among concurrent calls, and aborts them all', async () => {
    await using world = new World()
    const { node } = await world.start('a', { membership: voters('a', 'b') })
    const controller = new AbortController()
    const add = vi.spyOn(controller.signal, 'addEventListener')
    const calls = Array.from({ length: 20 }, () => call(node, controller.signal))
    const outcomes = Promise.allSettled(calls)
    expect(add.mock.calls.length).toBeLessThan(2)
    controller.abort('cancelled')
    await world.settle()
    expect(await outcomes).toEqual(calls.map(() => ({ status: 'rejected', reason: 'cancelled' })))
  })

  test.each(['completes', 'is stopped'])('leaves no listener if it %s', async (outcome) => {
    await using world = await World.of(['a'])
    const { signal } = new AbortController()
    const add = vi.spyOn(signal, 'addEventListener')
    const remove = vi.spyOn(signal, 'removeEventListener')
    const calling = watchOutcome(call(world.at('a').node, signal))
    if (outcome === 'is stopped') await world.at('a').node.close()
    await world.settle()
    expect(calling.state()).not.toBe('waiting')
    expect(remove.mock.calls).toEqual(add.mock.calls.map((args) => args.slice(0, 2)))
  })
})
