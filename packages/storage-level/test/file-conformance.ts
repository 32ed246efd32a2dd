/** Runs the conformance suite with files for all but the tiniest snapshots, and on a small volume. */
import { readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { storageConformance } from '@coracle/raft-core/conformance'
import { type SmallVolume, smallVolume } from '@coracle/tooling-test-support'
import { test } from 'vitest'
import { openDirectory } from '../src/directory.ts'
import type { Engine } from '../src/engine.ts'
import { fileSystemAt } from '../src/file-system.ts'
import { LevelStorage } from '../src/level-storage.ts'
import { createEngine } from '../src/options.ts'
import type { RocksDbBinding } from '../src/rocksdb-binding.ts'
import { sharedStorage } from '../src/shared/shared-storage.ts'
import {
  crash,
  createDisk,
  type DefineTest,
  type Disk,
  onlyGroupOf,
  removeDisk,
} from './conformance.ts'

/** Larger than a small disk, so that no compaction changes the free space during a test. */
const WRITE_BUFFER_BYTES = 256 << 20
/** Opening the database writes its log to a table. */
const OPENING_SHARE = 1 / 8
const WRITE_SHARE = 1 / 64

function onVolume(engine: Engine, volume: SmallVolume): Engine {
  const capacityBytes = volume.space().blocks
  return {
    async open() {
      try {
        volume.checkFits(OPENING_SHARE * capacityBytes)
      } catch (error) {
        // classic-level would otherwise open by itself.
        await engine.close()
        throw error
      }
      await engine.open()
    },
    batch() {
      const batch = engine.batch()
      const write = batch.write.bind(batch)
      return Object.assign(batch, {
        async write(options: { readonly sync: boolean }) {
          volume.checkFits(WRITE_SHARE * capacityBytes)
          await write(options)
        },
      })
    },
    get: (key) => engine.get(key),
    iterator: (range) => engine.iterator(range),
    keys: (query) => engine.keys(query),
    compactRange: (start, end) => engine.compactRange(start, end),
    close: () => engine.close(),
  }
}

async function damageSnapshot({ location }: Disk): Promise<void> {
  const name = (await readdir(location)).find((each) => each.startsWith('snapshot-'))!
  const bytes = await readFile(join(location, name))
  bytes[bytes.length >> 1]! ^= 4
  await writeFile(join(location, name), bytes)
}

export function testFileConformance({
  isShared,
  quick = false,
  test: define = test,
  rocksdb = null,
}: {
  isShared: boolean
  quick?: boolean
  test?: DefineTest
  rocksdb?: RocksDbBinding | null
}): void {
  storageConformance<Disk & { capacityBytes?: number }>({
    test: define,
    quick,
    createDisk,
    createSmallDisk: async (capacityBytes) => ({ ...(await createDisk()), capacityBytes }),
    async open(disk) {
      const { location, capacityBytes = 2 ** 40 } = disk
      const volume = smallVolume(location, capacityBytes)
      const space = async () => volume.space()
      const open = () =>
        openDirectory(location, {
          isShared,
          fsync: false,
          createIfMissing: true,
          engineName: rocksdb ? 'RocksDB' : 'LevelDB',
          createEngine: (path) => onVolume(createEngine(path, rocksdb, WRITE_BUFFER_BYTES), volume),
          fileSystem: { ...fileSystemAt(location), maxInlineBytes: 16, space },
        })
      disk.open = isShared ? onlyGroupOf(sharedStorage(open)) : new LevelStorage(open)
      return disk.open
    },
    removeDisk,
    crash,
    damageSnapshot,
    exclusive: true,
    multipleDisks: true,
  })
}
