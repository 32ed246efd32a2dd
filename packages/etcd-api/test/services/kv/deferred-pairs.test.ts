import type { OperationResult } from '@coracle/kv-state-machine'
import { expect, test, vi } from 'vitest'
import { withPairs } from '../../../src/services/kv/deferred-pairs.ts'

test('only large results keep their files pinned until the call ends', async () => {
  const pinned = new Set<string>()
  const results = ['short', 'long', 'longer'].map((name) => ({
    type: 'range',
    deferred: {
      isShort: name === 'short',
      fetchAll: async () => expect(pinned).toContain(name),
      pin() {
        pinned.add(name)
        return () => pinned.delete(name)
      },
    },
  }))
  const onceOver = vi.fn<(end: () => void) => void>()
  await withPairs({ type: 'txn', results } as unknown as OperationResult, { onceOver })
  expect([...pinned]).toEqual(['long', 'longer'])
  onceOver.mock.calls[0]![0]()
  expect([...pinned]).toEqual([])
})
