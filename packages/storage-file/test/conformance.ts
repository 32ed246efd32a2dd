import { readdirSync } from 'node:fs'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Storage } from '@coracle/raft-core'
import { storageConformance } from '@coracle/raft-core/conformance'
import { test } from 'vitest'
import { SYSTEM_CALLS } from '../src/disk.ts'
import { FileStorage } from '../src/file-storage.ts'
import type { SEGMENT_SIZES } from '../src/write-ahead-log.ts'
import { copyLiveDirectory } from './copy-live-directory.ts'

/** A data directory, plus the storage instances abandoned by simulated crashes. */
interface Disk {
  readonly root: string
  location: string
  crashes: number
  open: Storage | null
  readonly dead: Storage[]
}

async function createDisk(): Promise<Disk> {
  const root = await mkdtemp(join(tmpdir(), 'storage-file-'))
  return { root, location: join(root, '0'), crashes: 0, open: null, dead: [] }
}

async function crash(disk: Disk): Promise<void> {
  const left = join(disk.root, `${++disk.crashes}`)
  copyLiveDirectory(disk.location, left)
  if (disk.open !== null) disk.dead.push(disk.open)
  disk.open = null
  disk.location = left
}

async function damageSnapshot({ location }: Disk): Promise<void> {
  const name = readdirSync(location).find((each) => each.startsWith('snapshot-')) ?? ''
  const bytes = await readFile(join(location, name))
  bytes.writeUInt8(bytes.readUInt8(bytes.length >> 1) ^ 4, bytes.length >> 1)
  await writeFile(join(location, name), bytes)
}

export function testConformance(options: {
  fsync: boolean
  blocking: boolean
  sizes: typeof SEGMENT_SIZES
}): void {
  storageConformance<Disk>({
    test,
    createDisk,
    async open(disk) {
      const parts = { ...options, createIfMissing: true, calls: SYSTEM_CALLS }
      disk.open = new FileStorage(disk.location, parts)
      return disk.open
    },
    async removeDisk(disk) {
      for (const storage of disk.dead) await storage[Symbol.asyncDispose]()
      await rm(disk.root, { recursive: true })
    },
    crash,
    damageSnapshot,
    exclusive: true,
    multipleDisks: true,
  })
}
