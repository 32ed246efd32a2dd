/** Serializes the state as an etcd database for a snapshot. */
import { boltMeter, type BoltSize, boltWriter } from '@coracle/bolt-file'
import type { KvChange, KvContents, Lease } from '@coracle/kv-state-machine'
import { ETCD_STORAGE_VERSION } from '../protocol/version.ts'
import {
  changeBytes,
  encodeAlarm,
  encodeChange,
  encodeLease,
  encodeRole,
  encodeUser,
} from './records.ts'
import { type BucketName, changeKeyBytes, encodeChangeKey, encodeNumber } from './schema.ts'

export interface EtcdDatabase {
  readonly sizeBytes: number
  /** Streams the file sequentially in page-aligned chunks. */
  pages(): AsyncGenerator<Uint8Array, void, undefined>
}

/**
 * Prepares an etcd database file for streaming. The file size is computed first, because bbolt's
 * first page contains a pointer to the last page. Yields to the event loop after each batch.
 */
export async function etcdDatabase(
  contents: KvContents,
  turn: () => Promise<void>,
): Promise<EtcdDatabase> {
  const leases = inFileOrder(await contents.leases())
  const meter = boltMeter()
  const measuring: Target = {
    startBucket: (name) => meter.startBucket(name.length),
    add: (key, value) => meter.add(key.length, value.length),
    addChange: (change) => meter.add(changeKeyBytes(change.isDeletion), changeBytes(change)),
  }
  for await (const _ of fill(measuring, { contents, leases })) await turn()
  const size = meter.finish()
  return { sizeBytes: size.sizeBytes, pages: () => write(size, { contents, leases }, turn) }
}

interface Source {
  readonly contents: KvContents
  /** Sorted in on-disk order. */
  readonly leases: readonly Lease[]
}

async function* write(
  size: BoltSize,
  source: Source,
  turn: () => Promise<void>,
): AsyncGenerator<Uint8Array, void, undefined> {
  const writer = boltWriter(size)
  const writing: Target = {
    startBucket: (name) => writer.startBucket(name),
    add: (key, value) => writer.add(key, value),
    addChange(change) {
      const { kv, sub, isDeletion } = change
      writer.add(encodeChangeKey({ main: kv.modRevision, sub, isDeletion }), encodeChange(change))
    },
  }
  for await (const _ of fill(writing, source)) {
    yield* writer.takePages()
    await turn()
  }
  writer.finish()
  yield* writer.takePages()
}

interface Target {
  startBucket(name: Uint8Array): void
  add(key: Uint8Array, value: Uint8Array): void
  addChange(change: KvChange): void
}

type Entry = readonly [key: Uint8Array, value: Uint8Array]

const LEASES_PER_BATCH = 1_000

/** Adds all buckets in name order, yielding after each batch. */
async function* fill(
  target: Target,
  { contents, leases }: Source,
): AsyncGenerator<void, void, undefined> {
  const small = smallBuckets(contents)
  for (const name of BUCKETS) {
    target.startBucket(text(name))
    for (const [key, value] of small[name] ?? []) target.add(key, value)
    if (name === 'key')
      for await (const changes of contents.changes()) {
        for (const change of changes) target.addChange(change)
        yield
      }
    if (name === 'lease')
      for (const [at, lease] of leases.entries()) {
        target.add(encodeId(lease.id), encodeLease(lease))
        if (at % LEASES_PER_BATCH === LEASES_PER_BATCH - 1) yield
      }
  }
}

const BUCKETS: readonly BucketName[] = [
  'alarm',
  'auth',
  'authRoles',
  'authUsers',
  'cluster',
  'key',
  'lease',
  'members',
  'members_removed',
  'meta',
]

/**
 * Builds all buckets other than keys and leases. Two things are deliberately left out:
 * - The member list, which a restore recreates anyway.
 * - The cluster version, which would stop an older etcd from starting. etcd sets it at startup.
 */
function smallBuckets(
  contents: KvContents,
): Readonly<Partial<Record<BucketName, readonly Entry[]>>> {
  const { alarms, auth, compactRevision } = contents
  const compaction = encodeChangeKey({ main: compactRevision, sub: 0, isDeletion: false })
  const compactions: readonly Entry[] =
    compactRevision < 0
      ? []
      : [
          [text('finishedCompactRev'), compaction],
          [text('scheduledCompactRev'), compaction],
        ]
  return {
    alarm: sorted(alarms.map((alarm) => [encodeAlarm(alarm), NOTHING])),
    auth: [
      [text('authEnabled'), Uint8Array.of(auth.enabled ? 1 : 0)],
      [text('authRevision'), encodeNumber(auth.revision)],
    ],
    authRoles: sorted(auth.roles.map((role) => [text(role.name), encodeRole(role)])),
    authUsers: sorted(auth.users.map((user) => [text(user.name), encodeUser(user)])),
    meta: sorted([
      ...compactions,
      [text('consistent_index'), encodeNumber(FIRST_INDEX)],
      [text('storageVersion'), text(ETCD_STORAGE_VERSION)],
      [text('term'), encodeNumber(FIRST_TERM)],
    ]),
  }
}

/** Placeholder log position. etcd starts a new log on restore. */
const FIRST_INDEX = 1
const FIRST_TERM = 1

const NOTHING = new Uint8Array(0)
const encoder = new TextEncoder()

function text(value: string): Uint8Array {
  return encoder.encode(value)
}

function sorted(entries: readonly Entry[]): readonly Entry[] {
  return entries.toSorted(([a], [b]) => Buffer.compare(a, b))
}

/**
 * Reorders leases to match etcd's file format. Ids are compared as unsigned numbers there, so
 * negative ids come last.
 */
function inFileOrder(leases: readonly Lease[]): readonly Lease[] {
  const firstPositive = leases.findIndex(({ id }) => id >= 0n)
  return firstPositive <= 0
    ? leases
    : [...leases.slice(firstPositive), ...leases.slice(0, firstPositive)]
}

function encodeId(id: bigint): Uint8Array {
  const bytes = new Uint8Array(8)
  new DataView(bytes.buffer).setBigInt64(0, id)
  return bytes
}
