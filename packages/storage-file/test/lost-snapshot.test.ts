import { copyFile, readFile, rename, rm, truncate, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { bootstrapMembership, ORIGIN, type Stored } from '@coracle/raft-core'
import { describe, expect, test } from 'vitest'
import { filesIn, smallStorage, testDirectory } from './support.ts'

const directory = testDirectory()
const path = (name: string): string => join(directory.data, name)
/** Names the first snapshot. */
const RESERVE_OF_0_10 = '1 10 0\n'.padEnd(64 << 10)

async function writeSnapshot(
  options: { readonly isDisposable: boolean },
  chunk: unknown = Buffer.alloc(10),
  location = directory.data,
): Promise<void> {
  await using storage = smallStorage(location)
  await storage.load()
  const meta = { position: ORIGIN, membership: bootstrapMembership([]), membershipIndex: 0 }
  await storage.writeSnapshot(meta, Readable.from([chunk]), options)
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
  await writeSnapshot({ isDisposable: false })
  await writeFile(path('.reserve'), RESERVE_OF_0_10)
  await rm(path('snapshot-2'))
  await expect(restart()).rejects.toMatchObject({ code: 'CORRUPT' })
})

test('a restart discards a deleted disposable snapshot of release 0.10, which has no marker', async () => {
  await writeSnapshot({ isDisposable: true })
  for (const name of ['.disposable-1-10-0', 'snapshot-1']) await rm(path(name))
  await writeFile(path('.reserve'), RESERVE_OF_0_10)
  expect(await restart()).toMatchObject({ snapshot: null })
})

test.each([true, false])(
  'a disposable snapshot may be deleted after its replacement has failed (disposable: %s)',
  async (isDisposable) => {
    await writeSnapshot({ isDisposable: true })
    await expect(writeSnapshot({ isDisposable }, 'no bytes')).rejects.toThrow(TypeError)
    // Only a required snapshot may use the reserve.
    expect((await filesIn(directory.data)).includes('.reserve')).toBe(isDisposable)
    await rm(path('snapshot-1'))
    expect(await restart()).toMatchObject({ snapshot: null })
  },
)

test('a replaced disposable snapshot leaves no file', async () => {
  await writeSnapshot({ isDisposable: true })
  await writeSnapshot({ isDisposable: false })
  const checksum = expect.stringMatching(/^\.checksum-2-/)
  expect(await filesIn(directory.data)).toEqual([checksum, 'log-1', 'manifest', 'snapshot-2'])
})

describe("another member's snapshot file of the same size", () => {
  /** The snapshots differ only in their first chunk. */
  const OWN = Buffer.alloc(300_000)
  const OTHER = Buffer.alloc(300_000).fill(1, 0, 1)
  const REJECTION = { code: 'CORRUPT', message: expect.stringContaining('another snapshot') }

  async function copyFromOtherMember(): Promise<void> {
    const other = `${directory.data}-other`
    await writeSnapshot({ isDisposable: false }, OTHER, other)
    await copyFile(join(other, 'snapshot-1'), path('snapshot-1'))
    await rm(other, { recursive: true })
  }

  async function findChecksumFile(): Promise<string> {
    return (await filesIn(directory.data)).find((name) => name.startsWith('.checksum-'))!
  }

  test('fails every start, until the original is back', async () => {
    await writeSnapshot({ isDisposable: false }, OWN)
    const original = await readFile(path('snapshot-1'))
    await copyFromOtherMember()
    await expect(restart()).rejects.toMatchObject(REJECTION)
    await expect(restart()).rejects.toMatchObject(REJECTION)
    await writeFile(path('snapshot-1'), original)
    expect((await restart()).snapshot).not.toBeNull()
  })

  test('is discarded if the snapshot is disposable', async () => {
    await writeSnapshot({ isDisposable: true }, OWN)
    await copyFromOtherMember()
    expect(await restart()).toMatchObject({ snapshot: null })
  })

  test('is rejected after one start on a snapshot that release 1.0 wrote during a rollback', async () => {
    await writeSnapshot({ isDisposable: false }, OWN)
    await rename(path(await findChecksumFile()), path('.checksum-9-300000-0-1'))
    expect((await restart()).snapshot).not.toBeNull()
    expect(await filesIn(directory.data)).not.toContain('.checksum-9-300000-0-1')
    await copyFromOtherMember()
    await expect(restart()).rejects.toMatchObject(REJECTION)
  })
})
