import { readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type AppendBatch, ORIGIN, type Position } from '@coracle/raft-core'
import { expect, test } from 'vitest'
import { salvageEntries } from '../src/index.ts'
import { batchOf, smallStorage, testDirectory } from './support.ts'

const directory = testDirectory()

/**
 * Writes the batches, corrupts the last copy of entry `index` in the first segment, and deletes the
 * manifest.
 */
async function corruptEntry(index: number, batches: readonly AppendBatch[]): Promise<void> {
  {
    await using storage = smallStorage(directory.data)
    await storage.load()
    for (const batch of batches) await storage.append(batch)
  }
  const path = join(directory.data, 'log-1')
  const bytes = await readFile(path)
  await writeFile(path, bytes.with(bytes.lastIndexOf(Buffer.alloc(20, index)), 0))
  await rm(join(directory.data, 'manifest'))
}

async function indexesAfter(position: Position): Promise<readonly number[]> {
  return (await salvageEntries(directory.data, position)).map(({ index }) => index)
}

test('salvage stops at a corrupt entry unless it was already applied', async () => {
  const indexes = Array.from({ length: 200 }, (_, at) => at + 1)
  await corruptEntry(
    4,
    indexes.map((index) => batchOf(index, index + 1, 1)),
  )
  expect(await indexesAfter(ORIGIN)).toEqual([1, 2, 3])
  expect(await indexesAfter({ index: 4, term: 1 })).toEqual(indexes.slice(4))
  expect(await indexesAfter({ index: 9, term: 1 })).toEqual(indexes.slice(9))
  expect(await indexesAfter({ index: 9, term: 2 })).toEqual([])
})

test('salvage drops entries that a corrupt record may have overwritten', async () => {
  const first = { ...batchOf(1, 5, 1), hardState: { term: 1, votedFor: null, commitIndex: 2 } }
  await corruptEntry(4, [first, batchOf(3, 5, 2), batchOf(5, 6, 2)])
  expect(await indexesAfter(ORIGIN)).toEqual([1, 2])
})
