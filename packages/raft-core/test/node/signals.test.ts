import { describe, expect, test, vi } from 'vitest'
import type { RaftNode } from '../../src/node/node.ts'
import { text } from '../support/messages.ts'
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
])('%s leaves no listener on a long-lived signal', (_, call) => {
  test.each(['completes', 'is stopped'])('if it %s', async (outcome) => {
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
