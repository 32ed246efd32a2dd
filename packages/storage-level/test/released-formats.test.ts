import { kvStateMachine, startKvStore } from '@coracle/kv-state-machine'
import { startGroupHost } from '@coracle/raft-core/groups'
import {
  type Files,
  filesWrittenBy,
  readStorageSample,
  storageSample,
  withFiles,
  writeStorageSample,
} from '@coracle/tooling-test-support'
import { format, testReleasedFormats } from '@coracle/tooling-vitest/released-formats'
import { tcpTransport } from '@coracle/transport-tcp'
import { ClassicLevel } from 'classic-level'
import { levelStorage, sharedLevelStorage, type SharedLevelStorage } from '../src/index.ts'

/** A snapshot of this size gets its own file. */
const LARGE_BYTES = 300_000

/** Release 0.10 added the checksum of a snapshot file to its record. */
const WITH_CHECKSUM = { changedAfter: '0.9.0' }

const openShared = (location: string) => sharedLevelStorage({ location, fsync: false })

/** Omits LevelDB's own files, whose layout is up to LevelDB. */
function recordsAndSnapshots(files: Files) {
  return withFiles(files, async (location) => {
    const database = new ClassicLevel(location, { keyEncoding: 'hex', valueEncoding: 'hex' })
    const records = await database
      .iterator()
      .all()
      .finally(() => database.close())
    return {
      records,
      snapshots: Object.entries(files).filter(([name]) => name.startsWith('snapshot-')),
    }
  })
}

const openNode = (location: string) => levelStorage({ location, fsync: false })

const readNode = (files: Files) =>
  withFiles(files, (location) => readStorageSample(openNode(location)))

const nodeDirectory = format({
  sample: storageSample(LARGE_BYTES),
  write: (sample) => filesWrittenBy((location) => writeStorageSample(openNode(location), sample)),
  read: readNode,
  pinned: recordsAndSnapshots,
})

const sharedDirectory = format({
  sample: {
    record: 'of the process',
    groups: [
      { name: 'small', record: 'first', data: storageSample(20) },
      { name: 'küche/青', record: 'second', data: storageSample(LARGE_BYTES) },
    ],
  },
  write: (sample) =>
    filesWrittenBy(async (location) => {
      await using disk = openShared(location)
      await disk.catalog!.saveProcess(sample.record)
      for (const { name, record, data } of sample.groups) {
        await disk.catalog!.createGroup(name, record)
        await writeStorageSample(disk.group(name), data)
      }
    }),
  read: (files) =>
    withFiles(files, async (location) => {
      await using disk = openShared(location)
      const catalog = await disk.catalog!.load()
      const groups = []
      for (const { name, record } of catalog.groups)
        groups.push({ name, record, data: await readStorageSample(disk.group(name)) })
      return { ...catalog, groups }
    }),
  pinned: recordsAndSnapshots,
})

function startHost(disk: SharedLevelStorage) {
  return startGroupHost({
    transport: tcpTransport({ id: 'a', cluster: 'test', listen: { host: '127.0.0.1', port: 0 } }),
    disk,
    peers: [{ id: 'a', address: '127.0.0.1:1' }],
    start: (options) => startKvStore({ ...options, stateMachine: kvStateMachine() }),
  })
}

const hostDirectory = format({
  sample: { created: ['x'.repeat(LARGE_BYTES), 'one'], reused: ['two', 'three'] },
  write: (sample) =>
    filesWrittenBy(async (location) => {
      await using disk = openShared(location)
      await using host = await startHost(disk)
      for (const name of ['deleted', 'reused']) {
        await (await host.create(name, ['a'])).put('deleted', 'value')
        await host.delete(name)
      }
      for (const [name, [inSnapshot, inLog]] of Object.entries(sample)) {
        const kv = await host.create(name, ['a'])
        await kv.put('first', inSnapshot!)
        await kv.node.snapshot()
        await kv.put('second', inLog!)
      }
    }),
  read: (files) =>
    withFiles(files, async (location) => {
      await using disk = openShared(location)
      await using host = await startHost(disk)
      const values: Record<string, readonly string[]> = {}
      for (const name of host.list()) {
        const { pairs } = await (await host.get(name))!.range({ prefix: '' })
        values[name] = pairs.map(({ text }) => text)
      }
      return values
    }),
  pinned: null,
})

testReleasedFormats(import.meta.url, {
  'directory with a snapshot file': { ...nodeDirectory, ...WITH_CHECKSUM },
  // Releases before 2.1 could store a large snapshot in the database.
  'directory with snapshot chunks': format({ read: readNode }),
  'shared directory': { ...sharedDirectory, ...WITH_CHECKSUM },
  'host directory': hostDirectory,
})
