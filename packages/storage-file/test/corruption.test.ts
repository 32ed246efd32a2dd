import { readFile, rm, truncate, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Stored } from '@coracle/raft-core'
import { describe, expect, test, vi } from 'vitest'
import { Disk } from '../src/disk.ts'
import { Manifest, readManifest } from '../src/manifest.ts'
import { ALL, batchOf, filesIn, smallStorage, testDirectory } from './support.ts'

const directory = testDirectory()

/** The contents of every file, used to reset the directory between cases. */
type Image = ReadonlyMap<string, Buffer>

async function imageOf(): Promise<Image> {
  const names = await filesIn(directory.data)
  return new Map(
    await Promise.all(
      names.map(async (name) => [name, await readFile(join(directory.data, name))] as const),
    ),
  )
}

async function restoreImage(image: Image): Promise<void> {
  for (const name of await filesIn(directory.data)) await rm(join(directory.data, name))
  for (const [name, bytes] of image) await writeFile(join(directory.data, name), bytes)
}

/** Writes three records and captures the files without a clean shutdown. */
async function crashedImage(): Promise<Image> {
  await using storage = smallStorage(directory.data)
  await storage.load()
  await storage.append(batchOf(1, 3, 1))
  await storage.append(batchOf(3, 5, 2))
  await storage.append(batchOf(5, 7, 3))
  return await imageOf()
}

/** Returns the record boundaries in the first segment. */
function boundsIn(image: Image): readonly number[] {
  const log = image.get('log-1') ?? Buffer.alloc(0)
  const bounds = [0]
  for (let at = 0; log.readUInt32LE(at + 12) > 0;) {
    at += 24 + log.readUInt32LE(at + 12)
    bounds.push(at)
  }
  return bounds
}

async function load(): Promise<Stored> {
  await using storage = smallStorage(directory.data)
  const stored = await storage.load()
  if (stored.lastIndex > 0) await storage.entries(1, stored.lastIndex + 1, ALL)
  return stored
}

/** Flips one bit at a time in [from, to), and runs `check`. The stride hits every header field. */
async function eachFlip(
  image: Image,
  name: string,
  [from, to]: readonly [number, number],
  check: (at: number) => Promise<void>,
): Promise<void> {
  const bytes = image.get(name) ?? Buffer.alloc(0)
  for (let at = from; at < to; at += 4) {
    await restoreImage(image)
    const changed = Buffer.from(bytes)
    changed.writeUInt8(changed.readUInt8(at) ^ (1 << (at % 7)), at)
    await writeFile(join(directory.data, name), changed)
    await check(at)
  }
}

describe('power loss during the last write', () => {
  test('a torn record is discarded, and overwritten by the next append', async () => {
    const image = await crashedImage()
    const [, , begin = 0, end = 0] = boundsIn(image)
    const log = image.get('log-1') ?? Buffer.alloc(0)
    expect(end - begin).toBeGreaterThan(80)
    for (let cut = end; cut >= begin; cut -= 7) {
      await restoreImage(image)
      await writeFile(join(directory.data, 'log-1'), Buffer.from(log).fill(0, cut, end))
      const isWhole = log.subarray(cut, end).every((byte) => byte === 0)
      expect(await load()).toMatchObject({ lastIndex: isWhole ? 6 : 4 })
      if (isWhole) continue
      await using storage = smallStorage(directory.data)
      await storage.load()
      await storage.append(batchOf(5, 6, 4))
      await storage.append(batchOf(6, 7, 4))
      await storage[Symbol.asyncDispose]()
      expect(await load()).toMatchObject({ lastIndex: 6, termRuns: [{}, {}, { from: 5, term: 4 }] })
    }
  })

  test('a torn record containing copies of older records is not reported as corruption', async () => {
    const copied = await crashedImage()
    const data = copied.get('log-1')?.subarray(0, boundsIn(copied).at(-1)) ?? Buffer.alloc(0)
    await using storage = smallStorage(directory.data)
    await storage.load()
    const manifest = await readFile(join(directory.data, 'manifest'))
    await storage.append({
      reset: null,
      entries: [{ index: 7, term: 3, type: 'command', data }],
      hardState: null,
    })
    await storage[Symbol.asyncDispose]()
    const log = await readFile(join(directory.data, 'log-1'))
    const begin = boundsIn(copied).at(-1) ?? 0
    await writeFile(join(directory.data, 'log-1'), log.fill(0, begin, begin + 40))
    await writeFile(join(directory.data, 'manifest'), manifest)
    expect((await load()).lastIndex).toBe(6)
  })

  test('recovery succeeds regardless of which sectors were persisted', async () => {
    await using storage = smallStorage(directory.data, {
      sizes: { firstBytes: 16_384, bytes: 16_384 },
    })
    await storage.load()
    await storage.append(batchOf(1, 3, 1))
    const before = await imageOf()
    await storage.append(batchOf(3, 5, 2, 1_000))
    const after = await imageOf()
    await storage[Symbol.asyncDispose]()
    const sectors = 5
    for (let kept = 0; kept < 2 ** sectors; kept++) {
      await restoreImage(after)
      const log = Buffer.from(before.get('log-1') ?? '')
      for (let sector = 0; sector < sectors; sector++)
        if (kept & (1 << sector))
          after.get('log-1')?.copy(log, sector * 512, sector * 512, (sector + 1) * 512)
      await writeFile(join(directory.data, 'log-1'), log)
      expect((await load()).lastIndex).toBe(kept === 2 ** sectors - 1 ? 4 : 2)
    }
  })
})

describe('bit flip detection', () => {
  test('reports CORRUPT with the offset for a record in the middle of the log', async () => {
    const image = await crashedImage()
    const [, begin = 0, end = 0] = boundsIn(image)
    await eachFlip(image, 'log-1', [begin, end], async () => {
      await expect(load()).rejects.toMatchObject({
        code: 'CORRUPT',
        message: expect.stringContaining(`its log cannot be read from byte ${begin} of log-1 on`),
      })
    })
  })

  test('reports CORRUPT for the last record after a clean shutdown', async () => {
    const crashed = await crashedImage()
    const [, , begin = 0, end = 0] = boundsIn(crashed)
    const image = await imageOf()
    await eachFlip(image, 'log-1', [begin, end], async () => {
      await expect(load()).rejects.toMatchObject({ code: 'CORRUPT' })
    })
    await restoreImage(image)
    expect((await load()).lastIndex).toBe(6)
  })

  test('reports CORRUPT for the manifest', async () => {
    await crashedImage()
    const image = await imageOf()
    const { length } = image.get('manifest') ?? ''
    expect(length).toBeGreaterThan(40)
    await eachFlip(image, 'manifest', [0, length], async () => {
      await expect(load()).rejects.toMatchObject({ code: 'CORRUPT' })
    })
  })

  test('reports CORRUPT when reading an entry that was corrupted after load', async () => {
    await using storage = smallStorage(directory.data)
    await storage.load()
    await storage.append(batchOf(1, 3, 1))
    const log = await readFile(join(directory.data, 'log-1'))
    const at = log.indexOf(Buffer.alloc(20, 2))
    log.writeUInt8(3, at)
    await writeFile(join(directory.data, 'log-1'), log)
    await expect(storage.entries(1, 3, ALL)).rejects.toMatchObject({ code: 'CORRUPT' })
  })
})

describe('missing or modified files', () => {
  /** Writes three segments and a snapshot. */
  async function writeMore(): Promise<void> {
    await using storage = smallStorage(directory.data)
    await storage.load()
    for (let index = 1; index <= 10; index++)
      await storage.append(batchOf(index, index + 1, 1, 900))
    const meta = {
      position: { index: 1, term: 1 },
      membership: {
        voters: ['a'],
        outgoing: [],
        learners: [],
        peers: [{ id: 'a', address: '' }],
        removed: [],
      },
      membershipIndex: 0,
    }
    await storage.writeSnapshot(
      meta,
      (async function* () {
        yield new Uint8Array(100)
      })(),
    )
  }

  test.each(['log-1', 'log-2', 'log-3', 'snapshot-1', 'manifest'])(
    'reports CORRUPT with the file name if %s is missing or truncated',
    async (name) => {
      await writeMore()
      const image = await imageOf()
      const path = join(directory.data, name)
      const { length } = image.get(name) ?? ''
      const changes = [() => rm(path), () => truncate(path, 0), () => truncate(path, length - 1)]
      for (const change of changes) {
        await restoreImage(image)
        await change()
        await expect(load()).rejects.toMatchObject({
          code: 'CORRUPT',
          message: expect.stringContaining(name),
        })
      }
      await restoreImage(image)
      expect((await load()).lastIndex).toBe(10)
    },
  )

  test.each(['log-1', 'log-2', 'log-3'])('reports CORRUPT if %s is zeroed', async (name) => {
    await writeMore()
    await writeFile(join(directory.data, name), Buffer.alloc(4_096))
    await expect(load()).rejects.toMatchObject({ code: 'CORRUPT' })
  })

  test('reports CORRUPT if the manifest omits a segment that has not been compacted', async () => {
    await writeMore()
    const content = (await readManifest(directory.data))!
    const manifest = new Manifest(directory.data, content, { fsync: false })
    await manifest.update({ segments: content.segments.slice(1) })
    await expect(load()).rejects.toMatchObject({
      code: 'CORRUPT',
      message: expect.stringContaining('entry 1 is missing'),
    })
  })

  test('reports COMPACTED if one of the segments of a read is deleted during it', async () => {
    await writeMore()
    await using storage = smallStorage(directory.data)
    await storage.load()
    using read = vi.spyOn(Disk.prototype, 'read')
    read.mockImplementationOnce(async function (this: Disk, ...args) {
      await storage.compact({ index: 9, term: 1 })
      await storage.defragment()
      return this.read(...args)
    })
    await expect(storage.entries(1, 11, ALL)).rejects.toMatchObject({ code: 'COMPACTED' })
  })

  test('reports CORRUPT for a wiped directory if createIfMissing is false', async () => {
    await writeMore()
    for (const name of await filesIn(directory.data)) await rm(join(directory.data, name))
    await using storage = smallStorage(directory.data, { createIfMissing: false })
    await expect(storage.load()).rejects.toMatchObject({
      code: 'CORRUPT',
      reason: 'missing-data',
      message: expect.stringContaining('all its data is missing'),
    })
    expect(await filesIn(directory.data)).toEqual([])
  })

  test('reports CORRUPT without a reason for an interrupted creation if createIfMissing is false', async () => {
    await writeMore()
    for (const name of await filesIn(directory.data)) await rm(join(directory.data, name))
    await writeFile(join(directory.data, 'log-1'), Buffer.alloc(16))
    await using storage = smallStorage(directory.data, { createIfMissing: false })
    const error: unknown = await storage.load().catch((failure: unknown) => failure)
    expect(error).toHaveProperty('code', 'CORRUPT')
    expect(error).not.toHaveProperty('reason')
  })
})
