/** An adapter may change a list that it was given. That must not affect other messages or nodes. */
import { expect, test } from 'vitest'
import { decodeMessage, encodeMessage } from '../src/codec/index.ts'
import type { AppendEntries } from '../src/messages.ts'
import { appendEntries } from './support/messages.ts'
import { server } from './support/server.ts'
import { World } from './support/world.ts'

test('decoded messages without entries do not share a list', () => {
  const ends = { from: 'a', to: 'b' }
  const bytes = encodeMessage(appendEntries({ ...ends, term: 1, prev: [0, 0] }))
  const decode = () => (decodeMessage(bytes, ends) as AppendEntries).entries
  expect(decode()).toEqual([])
  expect(decode()).not.toBe(decode())
})

test('sent messages share no empty list', async () => {
  await using world = await World.of(['a', 'b', 'c'])
  await world.tick(3)
  const lists = world.sent
    .flatMap((message) => [
      'entries' in message ? message.entries : null,
      'receipts' in message ? message.receipts?.batches : null,
    ])
    .filter((list) => list?.length === 0)
  expect(lists.length).toBeGreaterThan(1)
  expect(new Set(lists).size).toBe(lists.length)
})

test('effects do not change after they are returned', () => {
  const node = server()
  const effects = node.input((raft) => raft.effects())
  const copy = structuredClone(effects)
  node.lead()
  node.readIndex(1)
  expect(effects).toEqual(copy)
})
