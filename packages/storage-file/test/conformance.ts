import { readdirSync, type StatsFs } from 'node:fs'
import { mkdtemp, readFile, rm, statfs, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Storage } from '@coracle/raft-core'
import { storageConformance } from '@coracle/raft-core/conformance'
import { smallVolume } from '@coracle/tooling-test-support'
import { onTestFinished, test, vi } from 'vitest'
import { Disk as LogDisk, SYSTEM_CALLS } from '../src/disk.ts'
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
  readonly isSmall?: boolean
}

async function createDisk(): Promise<Disk> {
  const root = await mkdtemp(join(tmpdir(), 'storage-file-'))
  return { root, location: join(root, '0'), crashes: 0, open: null, dead: [] }
}

/** Only snapshots and new segments take space. The test file must mock `node:fs/promises`. */
async function createSmallDisk(bytes: number): Promise<Disk> {
  const disk = { ...(await createDisk()), isSmall: true }
  const volume = () => smallVolume(disk.location, bytes)
  const { allocate } = LogDisk.prototype
  const spies = [
    vi.mocked(statfs).mockImplementation(async () => volume().space() as StatsFs),
    vi.spyOn(LogDisk.prototype, 'allocate').mockImplementation(async function (
      this: LogDisk,
      file,
      length,
    ) {
      volume().checkFits(length)
      await allocate.call(this, file, length)
    }),
  ]
  onTestFinished(() => {
    for (const spy of spies) spy.mockRestore()
  })
  return disk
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

export function testConformance({
  quick = false,
  test: define = test,
  ...options
}: {
  quick?: boolean
  test?: (title: string, run: () => Promise<void>) => void
  fsync: boolean
  blocking: boolean
  sizes: typeof SEGMENT_SIZES
}): void {
  storageConformance<Disk>({
    test: define,
    quick,
    createDisk,
    createSmallDisk,
    async open(disk) {
      // Filling a disk with tiny segments is slow.
      const sizes =
        quick && disk.isSmall ? { firstBytes: 64 << 10, bytes: 256 << 10 } : options.sizes
      const parts = { ...options, sizes, createIfMissing: true, calls: SYSTEM_CALLS, onError() {} }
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
