import { expect, test } from 'vitest'
import { stream } from '../src/conformance/applying.ts'
import { collect } from '../src/conformance/check.ts'
import { SnapshotManager } from '../src/storage/snapshot-manager.ts'
import { installSnapshot, text } from './support/messages.ts'

function createManager() {
  const deleted: string[] = []
  const manager = new SnapshotManager(
    {
      create: async () => ({
        async add() {},
        finish: async (snapshot) => snapshot,
        discard: async () => void deleted.push('draft'),
      }),
      async commit() {},
      read: () => stream([text('data')]),
      remove: async ({ meta }) => void deleted.push(`snapshot ${meta.position.index}`),
      closeIfAbandoned() {},
    },
    null,
  )
  function write(index: number, chunks = stream([text('data')]), after = 0): Promise<void> {
    const { meta } = installSnapshot({ from: 'b', term: 1, at: [1, index] })
    return manager.write(meta, chunks, { after })
  }
  return { manager, deleted, write }
}

test('a replaced snapshot is deleted once its last reader has finished', async () => {
  const { manager, deleted, write } = createManager()
  await write(1)
  await collect(manager.read()!.chunks)
  const { chunks } = manager.read()!
  await write(2)
  expect(deleted).toEqual([])
  await collect(chunks)
  expect(deleted).toEqual(['snapshot 1'])
})

test('a partial snapshot cannot be resumed after it was dropped', async () => {
  const { manager, deleted, write } = createManager()
  async function* interrupted(): AsyncGenerator<Uint8Array> {
    yield text('da')
    throw new Error('the stream broke')
  }
  await expect(write(1, interrupted())).rejects.toThrow('the stream broke')
  await manager.dropUnfinished()
  await expect(write(1, stream([text('ta')]), 2)).rejects.toThrow('0 bytes were kept')
  expect(deleted).toEqual(['draft'])
})
