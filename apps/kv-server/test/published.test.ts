import { encodeCommand, kvStateMachine } from '@coracle/kv-state-machine'
import { bootstrapMembership, type Entry, type NodeStatus } from '@coracle/raft-core'
import { expect, test } from 'vitest'
import { readPublished } from '../src/member/peers/published.ts'

test('a member counts as started even if the log entry with its client URLs is not yet applied', async () => {
  const request = { id: 'a', name: 'first', clientUrls: ['http://localhost:2379'] }
  const log: Entry[] = [
    { index: 2, term: 2, type: 'no-op', data: new Uint8Array() },
    {
      index: 3,
      term: 2,
      type: 'command',
      data: encodeCommand({ type: 'publish-member', request }),
    },
  ]
  const membership = bootstrapMembership([{ id: 'a', address: '' }])
  const status = { membership, firstIndex: 1, appliedIndex: 1, durableIndex: 3 } as NodeStatus
  const published = await readPublished({
    node: { status: () => status },
    stateMachine: kvStateMachine(),
    storage: { entries: async (from) => log.filter(({ index }) => index === from) },
  })
  expect(published).toEqual([request])
})
