import { readdir } from 'node:fs/promises'
import { Readable } from 'node:stream'
import { bootstrapMembership } from '@coracle/raft-core'
import { expect, test } from 'vitest'
import { smallStorage, testDirectory } from './support.ts'

const directory = testDirectory()
const membership = bootstrapMembership([{ id: 'a', address: '' }])

test('a snapshot reader does not delete files after the storage is closed', async () => {
  const storage = smallStorage(directory.data)
  const write = (index: number) =>
    storage.writeSnapshot(
      { position: { index, term: 1 }, membership, membershipIndex: 0 },
      Readable.from([Buffer.of(index)]),
    )
  await storage.load()
  await write(1)
  const reader = (await storage.readSnapshot())!.chunks[Symbol.asyncIterator]()
  await reader.next()
  await write(2)
  await storage.close()
  await reader.return?.()
  expect(await readdir(directory.data)).toContain('snapshot-1')
  await using next = smallStorage(directory.data)
  await next.load()
  expect(await readdir(directory.data)).not.toContain('snapshot-1')
})
