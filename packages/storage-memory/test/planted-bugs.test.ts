import {
  type AppendBatch,
  type SnapshotMeta,
  type Storage,
  systemEnvironment,
} from '@coracle/raft-core'
import { storageConformance } from '@coracle/raft-core/conformance'
import { captureWarnings } from '@coracle/tooling-test-support/warnings'
import { expect, test } from 'vitest'
import { memoryDisk } from '../src/index.ts'

/** Returns method overrides that inject a bug into a working storage. */
type Overrides = (storage: Storage) => Partial<Storage>

const EMPTY: AppendBatch = { reset: null, entries: [], hardState: null }
const { schedule } = systemEnvironment()

/** Runs the tests whose titles match. Each write takes one event-loop iteration. */
async function runSuite(title: RegExp, overrides: Overrides): Promise<void> {
  const bodies: (() => Promise<void>)[] = []
  storageConformance({
    test: (name, body) => title.test(name) && bodies.push(body),
    createDisk: async () => memoryDisk({ sync: () => new Promise(schedule) }),
    async open(disk) {
      const storage = disk.open()
      return new Proxy(overrides(storage) as Storage, {
        get: (methods, name: keyof Storage) => methods[name] ?? storage[name]?.bind(storage),
      })
    },
    crash: async (disk) => disk.crash(),
  })
  for (const body of bodies) await body()
}

function storingMeta(change: (meta: SnapshotMeta) => Partial<SnapshotMeta>): Overrides {
  return (storage) => ({
    writeSnapshot: (meta, ...rest) => storage.writeSnapshot({ ...meta, ...change(meta) }, ...rest),
  })
}

function appending(split: (batch: AppendBatch) => AppendBatch[]): Overrides {
  return (storage) => ({
    async append(batch) {
      for (const part of split(batch)) await storage.append(part)
    },
  })
}

function returningData(convert: (data: Uint8Array) => unknown): Overrides {
  return (storage) => ({
    entries: async (...range) =>
      (await storage.entries(...range)).map((entry) => ({
        ...entry,
        data: convert(entry.data) as Uint8Array,
      })),
  })
}

function splittingAt(count: number): Overrides {
  return appending((batch) =>
    batch.entries.length <= count
      ? [batch]
      : [
          { ...batch, entries: batch.entries.slice(0, count) },
          { ...EMPTY, entries: batch.entries.slice(count) },
        ],
  )
}

test.each<[bug: string, title: RegExp, error: RegExp, overrides: Overrides]>([
  [
    'lost outgoing voters',
    /any chunk size/,
    /outgoing/,
    storingMeta(({ membership }) => ({ membership: { ...membership, outgoing: [] } })),
  ],
  [
    'ids stored as a comma-separated list',
    /any chunk size/,
    /learners/,
    storingMeta(({ membership }) => ({
      membership: { ...membership, learners: membership.learners.join().split(',') },
    })),
  ],
  [
    'a lost membershipIndex',
    /any chunk size/,
    /membershipIndex/,
    storingMeta(({ position }) => ({ membershipIndex: position.index })),
  ],
  [
    'a limit on the batch size',
    /in one batch/,
    /too many/,
    appending((batch) => {
      if (batch.entries.length > 8_191) throw new Error('too many SQL variables')
      return [batch]
    }),
  ],
  [
    'a hard state in a separate transaction',
    /resets the log is atomic/,
    /stored/,
    appending((batch) => [
      { ...batch, hardState: null },
      { ...EMPTY, hardState: batch.hardState },
    ]),
  ],
  ['one transaction per 1,000 entries', /entries is atomic/, /lastIndex/, splittingAt(1_000)],
  ['readable partial writes', /partially written/, /not in the log/, splittingAt(10)],
  ['data returned as arrays', /can be read$/, /object Array/, returningData((data) => [...data])],
  [
    'a vote that is acknowledged before it is durable',
    /single field/,
    /hardState/,
    (storage) => ({
      append(batch) {
        const writing = storage.append(batch)
        return batch.entries.length === 0 && batch.hardState?.votedFor ? undefined : writing
      },
    }),
  ],
  [
    'a reset that fails after a snapshot transfer',
    /three Raft nodes/,
    /node a stopped.*no reset/,
    appending((batch) => {
      if (batch.reset !== null) throw new Error('no reset')
      return [batch]
    }),
  ],
  [
    'an owner that is not stored',
    /cluster id/,
    /the owner/,
    appending(({ owner: _owner, ...batch }) => [batch]),
  ],
  [
    'an owner without its cluster id',
    /cluster id/,
    /the owner/,
    appending((batch) => [
      batch.owner ? { ...batch, owner: { ...batch.owner, cluster: null } } : batch,
    ]),
  ],
  [
    'an owner that a later batch replaces',
    /cluster id/,
    /the owner/,
    appending((batch) => [{ owner: { node: '', cluster: null }, ...batch }]),
  ],
  [
    'an ignored offset for resuming a snapshot',
    /can be resumed/,
    /./,
    (storage) => ({ writeSnapshot: (meta, chunks) => storage.writeSnapshot(meta, chunks) }),
  ],
  [
    'an append that is lost while a snapshot is being written',
    /crash during concurrent/,
    /lastIndex/,
    (storage) => {
      let isWriting = false
      return {
        writeSnapshot(...snapshot) {
          isWriting = true
          return storage.writeSnapshot(...snapshot).finally(() => (isWriting = false))
        },
        append: (batch) => (isWriting ? undefined : storage.append(batch)),
      }
    },
  ],
])('the storage suite detects %s', async (_, title, error, overrides) => {
  await expect(runSuite(title, overrides)).rejects.toThrow(error)
})

test('the storage suite accepts subclasses of Uint8Array and a storage without owners', async () => {
  using _ = captureWarnings(/does not return owner/)
  class Buffer extends Uint8Array {}
  await runSuite(/data of 8 MiB|owners|crash|three Raft nodes/, (storage) => ({
    ...returningData((data) => new Buffer(data))(storage),
    async load() {
      const { owner: _owner, ...stored } = await storage.load()
      return stored
    },
  }))
})
