import { readFile, rm, truncate, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { bootstrapMembership, ORIGIN, type Stored } from '@coracle/raft-core'
import { expect, test } from 'vitest'
import { filesIn, smallStorage, testDirectory } from './support.ts'

const directory = testDirectory()
const path = (name: string): string => join(directory.data, name)

async function writeSnapshot(options: { readonly isDisposable: boolean }): Promise<void> {
  await using storage = smallStorage(directory.data)
  await storage.load()
  const meta = { position: ORIGIN, membership: bootstrapMembership([]), membershipIndex: 0 }
  await storage.writeSnapshot(meta, Readable.from([Buffer.alloc(10)]), options)
}

async function restart(): Promise<Stored> {
  await using storage = smallStorage(directory.data)
  return await storage.load()
}

test.each([
  ['deleted', rm],
  ['truncated', truncate],
])('a restart discards a disposable snapshot that was %s', async (_, corrupt) => {
  await writeSnapshot({ isDisposable: true })
  await corrupt(path('snapshot-1'))
  expect(await restart()).toMatchObject({ snapshot: null })
  expect(await filesIn(directory.data)).not.toContain('snapshot-1')
  await rm(path('.reserve'))
  expect(await restart()).toMatchObject({ snapshot: null })
})

test('the reserve of another snapshot does not hide the loss of a required snapshot', async () => {
  await writeSnapshot({ isDisposable: true })
  const reserve = await readFile(path('.reserve'))
  await writeSnapshot({ isDisposable: false })
  await writeFile(path('.reserve'), reserve)
  await rm(path('snapshot-2'))
  await expect(restart()).rejects.toMatchObject({ code: 'CORRUPT' })
})
