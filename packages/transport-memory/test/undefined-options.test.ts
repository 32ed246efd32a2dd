import type { Message } from '@coracle/raft-core'
import { withUndefined } from '@coracle/tooling-test-support/options'
import { expect, test } from 'vitest'
import { memoryNetwork } from '../src/index.ts'

test('memoryNetwork delivers messages if its options are undefined', async () => {
  const network = memoryNetwork(withUndefined())
  await using a = network.transport('a')
  await using b = network.transport('b')
  const received: Message[] = []
  const onMessage = (message: Message) => void received.push(message)
  for (const each of [a, b])
    await each.start({ onMessage, async onSnapshot() {}, onUnreachable() {} })
  const message = { type: 'read-index', from: 'a', to: 'b', term: 1, id: 1 } as const
  a.setPeers([{ id: 'b', address: '' }])
  a.send(message)
  await expect.poll(() => received, { timeout: 30_000 }).toEqual([message])
})
