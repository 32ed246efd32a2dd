import { encodeCommand, kvStateMachine } from '@coracle/kv-state-machine'
import { encodeMigrationCommand } from '@coracle/kv-state-machine/internal'
import { bootstrapMembership, type Entry, type NodeStatus } from '@coracle/raft-core'
import { expect, test } from 'vitest'
import { readPublished } from '../../../src/member/peers/published.ts'

const REPLAY = { type: 'replay', granted: [], after: 0, revisions: [], ended: [] } as const

test.each([
  ['a no-op', 'no-op', new Uint8Array()],
  ['a migration command', 'command', Buffer.concat(encodeMigrationCommand(REPLAY, 1_024))],
  ['a command of a later release', 'command', Uint8Array.of(255)],
] as const)('skips %s when scanning the Raft log for member attributes', async (_, type, data) => {
  const request = { id: 'a', name: 'first', clientUrls: ['http://localhost:2379'] }
  const log: Entry[] = [
    { index: 2, term: 2, type, data },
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
