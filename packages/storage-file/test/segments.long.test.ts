import { cp } from 'node:fs/promises'
import { join } from 'node:path'
import { until } from '@coracle/tooling-test-support'
import { expect, test } from 'vitest'
import { ALL, batchOf, filesIn, smallStorage, testDirectory } from './support.ts'

const directory = testDirectory()

test('preallocates the next segment in the background', async () => {
  await using storage = smallStorage(directory.data)
  await storage.load()
  await storage.append(batchOf(1, 2, 1, 1_000))
  await storage.append(batchOf(2, 3, 1, 500))
  expect(await filesIn(directory.data)).toEqual(['log-1', 'manifest'])
  await storage.append(batchOf(3, 4, 1, 1_000))
  // The segment is now half full. These appends must not wait for preallocation.
  for (let index = 4; index < 10; index++) await storage.append(batchOf(index, index + 1, 1))
  await until(async () => (await filesIn(directory.data)).includes('log-2'))
  for (let index = 10; index < 60; index++) await storage.append(batchOf(index, index + 1, 1, 100))
  expect(await storage.entries(1, 60, ALL)).toHaveLength(59)
})

test('recycles compacted segments without exposing stale records', async () => {
  const storage = smallStorage(directory.data)
  await storage.load()
  for (let index = 1; index <= 200; index++) {
    await storage.append(batchOf(index, index + 1, 1, 900))
    if (index % 10 === 0) await storage.compact({ index: index - 2, term: 1 })
  }
  expect(await storage.entries(199, 201, ALL)).toHaveLength(2)
  const names = await filesIn(directory.data)
  // 200 entries of 900 bytes would fill 50 segments.
  expect(names.length).toBeLessThan(15)
  expect(Math.max(...names.map((name) => Number(name.split('-')[1] ?? 0)))).toBeLessThan(15)
  await storage[Symbol.asyncDispose]()

  // Recycled files still contain stale records after the tail, which recovery must ignore.
  await using reopened = smallStorage(directory.data)
  expect(await reopened.load()).toMatchObject({ compacted: { index: 198 }, lastIndex: 200 })
})

test('an oversized batch gets its own segment', async () => {
  const large = batchOf(2, 5, 1, 50_000)
  {
    await using storage = smallStorage(directory.data)
    await storage.load()
    await storage.append(batchOf(1, 2, 1))
    await storage.append(large)
    await storage.append(batchOf(5, 6, 1))
  }
  await using storage = smallStorage(directory.data)
  expect((await storage.load()).lastIndex).toBe(5)
  expect(await storage.entries(2, 5, ALL)).toEqual(large.entries)
})

test('defragment deletes files kept for recycling', async () => {
  await using storage = smallStorage(directory.data)
  await storage.load()
  for (let index = 1; index <= 40; index++) await storage.append(batchOf(index, index + 1, 1, 900))
  await storage.compact({ index: 40, term: 1 })
  await storage.defragment()
  const names = await filesIn(directory.data)
  expect(names.filter((name) => name.startsWith('log-')).length).toBeLessThanOrEqual(2)
  await storage.append(batchOf(41, 42, 1))
  expect(await storage.entries(41, 42, ALL)).toHaveLength(1)
})

test('a read that races with compaction returns all entries or fails with COMPACTED', async () => {
  await using storage = smallStorage(directory.data)
  await storage.load()
  for (let round = 0; round < 30; round++) {
    const first = round * 20 + 1
    for (let index = first; index < first + 20; index++)
      await storage.append(batchOf(index, index + 1, 1, 900))
    const reading = storage.entries(first, first + 20, ALL).catch((error: unknown) => error)
    await storage.compact({ index: first + 18, term: 1 })
    await storage.append(batchOf(first + 20, first + 21, 1, 900))
    await storage.append(batchOf(first + 20, first + 21, 1, 900))
    const read = await reading
    if (Array.isArray(read)) expect(read).toHaveLength(20)
    else expect(read).toMatchObject({ code: 'COMPACTED' })
  }
})

test('deletes orphaned files that are not in the manifest', async () => {
  {
    await using storage = smallStorage(directory.data)
    await storage.load()
    await storage.append(batchOf(1, 2, 1))
  }
  for (const name of ['log-2', 'snapshot-1', 'manifest.new'])
    await cp(join(directory.data, 'log-1'), join(directory.data, name))
  await using storage = smallStorage(directory.data)
  expect((await storage.load()).lastIndex).toBe(1)
  expect(await filesIn(directory.data)).toEqual(['log-1', 'manifest'])
})
