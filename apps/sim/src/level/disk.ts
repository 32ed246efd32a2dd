/** Works only in a bundle that was built with plugin.ts. Elsewhere, it would open a real database. */
import { resolve } from 'node:path'
import { type Entry, type Storage, type StoredSnapshot, wrapStorage } from '@coracle/raft-core'
import { assert } from '@coracle/raft-core/internal'
import type { StorageWorld, TestedDisk } from '@coracle/simulator'
import { levelStorage, sharedLevelStorage } from '@coracle/storage-level'
import { openEngine, type Table } from './engine.ts'
import { SimulatedFiles } from './files.ts'
import { directories } from './platform.ts'

/** A disk for the Raft simulator on which `levelStorage` runs with its default options. */
export function levelDisk(world: StorageWorld): TestedDisk {
  return diskOf(world, (location) => levelStorage({ location }))
}

/** Like `levelDisk`, but the node is one group of `sharedLevelStorage`. */
export function sharedLevelDisk(world: StorageWorld): TestedDisk {
  return diskOf(world, (location) => {
    const shared = sharedLevelStorage({ location })
    const group = shared.group('simulated')
    return wrapStorage(group, {
      [Symbol.asyncDispose]: () => group.close().then(() => shared.close()),
    })
  })
}

function diskOf(world: StorageWorld, open: (location: string) => Storage): TestedDisk {
  // The path appears in errors, and therefore in fingerprints.
  const location = resolve('/simulated', world.id)
  const table: Table = new Map()
  let files = new SimulatedFiles()
  let crashes = 0
  let starts = world.id.charCodeAt(world.id.length - 1)
  return {
    open() {
      const openedAt = crashes
      const unlessCrashed = (wait?: () => Promise<void>) => async (): Promise<void> => {
        await (crashes === openedAt ? wait?.() : new Promise(() => {}))
      }
      const device = { delay: unlessCrashed(world.delay), sync: unlessCrashed(world.sync) }
      // Every third start keeps its snapshots in the database.
      const fileSystem = starts++ % 3 === 0 ? files.open(device, 256 << 10) : files.open(device)
      directories.set(location, { engine: openEngine(table, device), files: fileSystem })
      return withSlowSnapshotReader(withOverlappingAppends(withOrphanCheck(open(location), files)))
    },
    crash() {
      crashes += 1
      files = files.afterPowerFailure({ keepsEntries: crashes % 2 === 0 })
    },
  }
}

function withOrphanCheck(storage: Storage, files: SimulatedFiles): Storage {
  return wrapStorage(storage, {
    async load() {
      const stored = await storage.load()
      const expected = (stored.snapshot?.position.index ?? 0) > 0 ? 1 : 0
      assert(files.names.length <= expected, 'a start leaves no orphaned snapshot file')
      return stored
    },
  })
}

/**
 * Sometimes writes the last entry of one append again with the next. The resulting log is the same, but the
 * storage has to split a record, which conflicts between leaders rarely cause.
 */
function withOverlappingAppends(storage: Storage): Storage {
  let previous: Entry | undefined
  return wrapStorage(storage, {
    append(batch) {
      const { reset, entries } = batch
      const overlap = previous && previous.index + 1 === entries[0]?.index ? [previous] : []
      previous = entries.length % 2 === 0 ? entries.at(-1) : undefined
      return storage.append(reset ? batch : { ...batch, entries: [...overlap, ...entries] })
    },
    compact(position) {
      previous = undefined
      return storage.compact(position)
    },
  })
}

/**
 * Opens the snapshot after each start and before some replacements, and reads it only at the next snapshot
 * write, like a slow transfer. If the snapshot was deleted in the meantime, that write fails.
 */
function withSlowSnapshotReader(storage: Storage): Storage {
  let opened: StoredSnapshot | null = null
  return wrapStorage(storage, {
    async load() {
      const stored = await storage.load()
      opened = await storage.readSnapshot()
      return stored
    },
    async writeSnapshot(meta, ...rest) {
      for await (const _ of opened?.chunks ?? []);
      opened = meta.position.index % 4 === 0 ? await storage.readSnapshot() : null
      await storage.writeSnapshot(meta, ...rest)
    },
  })
}
