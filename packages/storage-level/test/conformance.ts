import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Storage, wrapStorage } from '@coracle/raft-core'
import { storageConformance } from '@coracle/raft-core/conformance'
import { ClassicLevel } from 'classic-level'
import { test } from 'vitest'
import type { Engine } from '../src/engine.ts'
import {
  levelStorage,
  type LevelStorageOptions,
  type SharedLevelStorage,
  sharedLevelStorage,
} from '../src/index.ts'
import { CHUNK_KEYS, dataKeys, type KeyRange } from '../src/keys.ts'
import { prefixed } from '../src/shared/group-keyspace.ts'
import { copyLiveDirectory } from './live-copy.ts'
import { openInOtherProcess } from './other-process.ts'

/** A data directory, plus the storage instances abandoned by simulated crashes. */
export interface Disk {
  readonly root: string
  location: string
  crashes: number
  open: Storage | null
  readonly dead: Storage[]
}

export async function createDisk(): Promise<Disk> {
  const root = await mkdtemp(join(tmpdir(), 'storage-level-'))
  return { root, location: join(root, '0'), crashes: 0, open: null, dead: [] }
}

export async function removeDisk(disk: Disk): Promise<void> {
  for (const storage of disk.dead) await storage[Symbol.asyncDispose]()
  await rm(disk.root, { recursive: true })
}

/**
 * Simulates a crash by switching to a point-in-time copy of the files. The old instance can only
 * write to the originals.
 */
export async function crash(disk: Disk): Promise<void> {
  const left = join(disk.root, `${++disk.crashes}`)
  copyLiveDirectory(disk.location, left)
  if (disk.open !== null) disk.dead.push(disk.open)
  disk.open = null
  disk.location = left
}

async function damageSnapshot(engine: Engine, chunks: KeyRange): Promise<void> {
  await engine.open()
  const [key] = await engine.keys({ ...chunks, limit: 1 }).all()
  const value = (await engine.get(key!))!
  value[value.length >> 1] = (value[value.length >> 1] ?? 0) ^ 4
  const batch = engine.batch()
  batch.put(key!, value)
  await batch.write({ sync: false })
  await engine.close()
}

/** Returns a group whose storage also closes the directory. */
export function onlyGroupOf(disk: SharedLevelStorage): Storage {
  const storage = disk.group('room-7')
  return wrapStorage(storage, { [Symbol.asyncDispose]: () => storage.close().then(disk.close) })
}

export type DefineTest = (title: string, run: () => Promise<void>) => void

/** Tests a group that is the only one in its shared directory. */
export function testGroupConformance(
  {
    quick = false,
    test: define = test,
    ...options
  }: Partial<LevelStorageOptions> & { quick?: boolean; test?: DefineTest } = {},
  createEngine?: (location: string) => Engine,
): void {
  const prefix = dataKeys(0).gte
  testConformance({
    fsync: false,
    quick,
    test: define,
    chunks: { gte: prefixed(prefix, CHUNK_KEYS.gte), lt: prefixed(prefix, CHUNK_KEYS.lt) },
    ...(createEngine && { createEngine }),
    open: (own) => onlyGroupOf(sharedLevelStorage({ ...options, ...own })),
  })
}

export function testConformance({
  fsync,
  quick = false,
  test: define = test,
  open = levelStorage,
  chunks = CHUNK_KEYS,
  createEngine = (path) =>
    new ClassicLevel<Uint8Array, Uint8Array>(path, { keyEncoding: 'view', valueEncoding: 'view' }),
}: {
  fsync: boolean
  quick?: boolean
  test?: DefineTest
  open?: (options: LevelStorageOptions) => Storage
  /** The keys of the snapshot's chunks. */
  chunks?: KeyRange
  createEngine?: (location: string) => Engine
}): void {
  storageConformance<Disk>({
    test: define,
    quick,
    createDisk,
    async open(disk) {
      disk.open = open({ location: disk.location, fsync })
      return disk.open
    },
    removeDisk,
    crash,
    damageSnapshot: ({ location }) => damageSnapshot(createEngine(location), chunks),
    exclusive: true,
    // Starting a process is slow, and lock.test.ts has a quick test of the same rule.
    ...(!quick &&
      open === levelStorage && {
        openInOtherProcess: async ({ location }) =>
          (await openInOtherProcess(location)) === 'opened',
      }),
    multipleDisks: true,
  })
}
