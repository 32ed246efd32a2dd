import { checkOptionNames } from '../arguments/checks.ts'
import type { Storage } from '../contracts/storage.ts'
import type { TestFunction } from './check.ts'
import { checkReplication, REPLICATION_TEST } from './replication.ts'
import type { Bench, BenchTest } from './storage-bench.ts'
import { compactionTests } from './storage-compaction.ts'
import { crashTests } from './storage-crashes.ts'
import { fullDiskTests, SMALL_DISK_BYTES } from './storage-full-disk.ts'
import { lockTests } from './storage-lock.ts'
import { logTests } from './storage-log.ts'
import { historyTests } from './storage-model.ts'
import { snapshotTests } from './storage-snapshots.ts'
import { NODE_IDS } from './transport-cluster.ts'

/**
 * Options for {@link storageConformance}. `Disk` is the backing store, such as a directory, bucket
 * or in-memory object. The optional functions enable additional tests.
 */
export interface StorageConformance<Disk> {
  /** Registers a test. Compatible with `test` from Vitest, `node:test` and similar runners. */
  readonly test: TestFunction
  /**
   * Creates an empty disk. Each test creates one disk, except that the cluster test creates three
   * if `multipleDisks` is set.
   */
  readonly createDisk: () => Promise<Disk>
  /**
   * Like `createDisk`, but the disk has a capacity of `bytes`, which is 128 MiB, or 8 MiB with `quick`.
   * Enables the full disk tests. The storage must reject an append that does not fit, instead of waiting
   * for space.
   */
  readonly createSmallDisk?: (bytes: number) => Promise<Disk>
  /**
   * Opens a storage on the disk. Any storage previously opened on that disk has already been
   * disposed or has crashed.
   */
  readonly open: (disk: Disk) => Promise<Storage>
  /** Deletes the disk. Called after each test, once all storage instances are disposed. */
  readonly removeDisk?: (disk: Disk) => Promise<void>
  /**
   * Simulates a power loss by discarding all unsynced data. The suite then abandons the open
   * storage without disposing it, so its pending calls may stay pending.
   */
  readonly crash?: (disk: Disk) => Promise<void>
  /** Corrupts at least one byte of the latest snapshot's data. Called while no storage is open. */
  readonly damageSnapshot?: (disk: Disk) => Promise<void>
  /**
   * Enables the tests that a second instance fails to open the same disk. Set it to true whenever two
   * processes could reach the same data, as with files or a database, because the contract then
   * requires a lock. Default false, which suits only storage in memory.
   */
  readonly exclusive?: boolean
  /**
   * Opens and loads a storage on the disk in another process, which then exits. Resolves with whether
   * that succeeded. With `exclusive`, enables the test that a lock lasts until the storage is disposed.
   */
  readonly openInOtherProcess?: (disk: Disk) => Promise<boolean>
  /**
   * Set to true if `createDisk` can create several independent disks. The three-node cluster test
   * then runs every node on the storage under test. Otherwise, two of the nodes use a fake storage.
   * Default false.
   */
  readonly multipleDisks?: boolean
  /**
   * Set to true to run every test with less data and fewer repetitions. Such a run can miss size limits
   * and rare races, so also run the full suite. Default false.
   */
  readonly quick?: boolean
}

const QUICK_DIVISOR = 16

/**
 * Registers conformance tests for each requirement of {@link Storage}.
 *
 * @example
 * storageConformance({
 *   test,
 *   createDisk: () => mkdtemp(join(tmpdir(), 'storage-')),
 *   open: async (location) => myStorage({ location }),
 *   removeDisk: (location) => rm(location, { recursive: true }),
 * })
 */
export function storageConformance<Disk>(suite: StorageConformance<Disk>): void {
  checkOptionNames('storageConformance', suite, [
    'test',
    'createDisk',
    'open',
    'removeDisk',
    'crash',
    'createSmallDisk',
    'damageSnapshot',
    'exclusive',
    'multipleDisks',
    'openInOtherProcess',
    'quick',
  ])
  const test = testOn(suite, () => suite.createDisk())
  logTests(test)
  compactionTests(test)
  snapshotTests(test, { damage: suite.damageSnapshot !== undefined })
  if (suite.exclusive) lockTests(test, { hasOtherProcess: suite.openInOtherProcess !== undefined })
  historyTests(test)
  if (suite.crash !== undefined) crashTests(test)
  const createSmallDisk = suite.createSmallDisk?.bind(suite, scale(suite, SMALL_DISK_BYTES))
  if (createSmallDisk !== undefined)
    fullDiskTests(testOn(suite, createSmallDisk), { canCrash: suite.crash !== undefined })
  suite.test(REPLICATION_TEST, async () => {
    const disks = new Map<string, Disk>()
    try {
      for (const id of suite.multipleDisks === true ? NODE_IDS : ['a'])
        disks.set(id, await suite.createDisk())
      await checkReplication({
        openStorage: (id) => (disks.has(id) ? suite.open(disks.get(id) as Disk) : undefined),
      })
    } finally {
      for (const disk of disks.values()) await suite.removeDisk?.(disk)
    }
  })
}

function testOn<Disk>(suite: StorageConformance<Disk>, createDisk: () => Promise<Disk>): BenchTest {
  return (title, body) => {
    suite.test(title, async () => {
      const disk = await createDisk()
      try {
        await body(benchOn(suite, disk))
      } finally {
        await suite.removeDisk?.(disk)
      }
    })
  }
}

function benchOn<Disk>(suite: StorageConformance<Disk>, disk: Disk): Bench {
  return {
    isQuick: suite.quick ?? false,
    scale: (full) => scale(suite, full),
    async session(body) {
      await using storage = await suite.open(disk)
      return await body(storage, await storage.load())
    },
    open: () => suite.open(disk),
    openInOtherProcess: async () => suite.openInOtherProcess?.(disk) ?? false,
    crash: async () => suite.crash?.(disk),
    damageSnapshot: async () => suite.damageSnapshot?.(disk),
  }
}

function scale({ quick = false }: { readonly quick?: boolean }, full: number): number {
  // The second repetition checks what the first one has stored.
  return quick ? Math.max(2, Math.floor(full / QUICK_DIVISOR)) : full
}
