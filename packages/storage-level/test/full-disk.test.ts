import { randomBytes } from 'node:crypto'
import { readdirSync, statSync, type StatsFs } from 'node:fs'
import { mkdtemp, rm, statfs } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { bootstrapMembership, ORIGIN, type Storage } from '@coracle/raft-core'
import { beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest'
import { levelStorage, sharedLevelStorage } from '../src/index.ts'

vi.mock('node:fs/promises', { spy: true })

const MIB = 1 << 20
const DISK_BYTES = 24 * MIB
const META = { position: ORIGIN, membership: bootstrapMembership([]), membershipIndex: 0 }

let location = ''
beforeEach(async () => {
  location = await mkdtemp(join(tmpdir(), 'storage-level-'))
  vi.mocked(statfs).mockImplementation(
    async () => ({ blocks: DISK_BYTES, bavail: DISK_BYTES - usedBytes(), bsize: 1 }) as StatsFs,
  )
  // Registered first, so that it runs after the storage is closed.
  onTestFinished(() => rm(location, { recursive: true }))
})

/** LevelDB may delete a file at any time. */
function usedBytes(): number {
  return readdirSync(location)
    .map((name) => statSync(join(location, name), { throwIfNoEntry: false })?.size ?? 0)
    .reduce((sum, size) => sum + size, 0)
}

async function* incompressible(mebibytes: number): AsyncGenerator<Uint8Array> {
  for (let count = 0; count < mebibytes; count++) yield randomBytes(MIB)
}

function openOwn(): Storage {
  return levelStorage({ location, fsync: false })
}

function openShared(): Storage {
  const disk = sharedLevelStorage({ location, fsync: false })
  onTestFinished(() => disk.close())
  return disk.group('a')
}

describe.each([
  ['its own directory', openOwn],
  ['a shared directory', openShared],
])('a storage in %s', (_, open) => {
  test('rejects a disposable snapshot before the disk is full, and frees its space', async () => {
    await using storage = open()
    await storage.load()
    await storage.writeSnapshot(META, incompressible(1), { isDisposable: true })

    for (let index = 1; index <= 2; index++) {
      // This snapshot would fit, but leave too little space for the log.
      const writing = storage.writeSnapshot(META, incompressible(16), { isDisposable: true })
      await expect(writing).rejects.toMatchObject({ cause: { code: 'ENOSPC' } })
      await storage.dropUnfinished()
      expect(usedBytes()).toBeLessThan(2 * MIB)
      const entries = [{ index, term: 1, type: 'command' as const, data: Uint8Array.of(index) }]
      await storage.append({ reset: null, entries, hardState: null })
    }
    expect(await storage.entries(1, 3, { maxBytes: Infinity })).toHaveLength(2)
    expect(await buffer((await storage.readSnapshot())!.chunks)).toHaveLength(MIB)
  })

  test('lets a snapshot that is not disposable use the remaining space', async () => {
    await using storage = open()
    await storage.load()
    await storage.writeSnapshot(META, incompressible(16))
    expect(await buffer((await storage.readSnapshot())!.chunks)).toHaveLength(16 * MIB)
  })
})
