/** Reads an etcd database from a data directory or a snapshot. */
import { type BoltBucket, type BoltSource, checkBolt, openBolt } from '@coracle/bolt-file'
import type { KvChange, KvContents } from '@coracle/kv-state-machine'
import { crc32c } from '@coracle/kv-state-machine/internal'
import { checkObject } from '@coracle/raft-core/checks'
import { LiveKeys } from './live-keys.ts'
import { decodeAlarm, decodeChange, decodeLease, decodeRole, decodeUser } from './records.ts'
import { type BucketName, decodeChangeKey, decodeNumber } from './schema.ts'

/** A readable database file. A Node `FileHandle` can be used as the source. */
export interface EtcdDatabaseFile {
  readonly source: BoltSource
  /** The database size, excluding a snapshot's trailing checksum. */
  readonly sizeBytes: number
}

/** The fields reported by `etcdutl snapshot status`. */
export interface EtcdDatabaseStatus {
  /** A CRC-32C of all buckets with their keys and values. */
  readonly hash: number
  readonly revision: number
  /** The number of live keys, as reported by etcd 3.6 and later. */
  readonly totalKeys: number
  /** The number of bytes in use. */
  readonly sizeBytes: number
  /** The storage version; empty before 3.6. */
  readonly version: string
}

/**
 * Reads an etcd database. Leases and key history are loaded lazily. Rejects with a BoltFileError or
 * RangeError if the file is corrupt or is not an etcd database.
 */
export async function readEtcdDatabase(file: EtcdDatabaseFile): Promise<KvContents> {
  const { buckets } = await openDatabase(file)
  const keys = requireBucket(buckets, 'key')
  const meta = await smallBucket(buckets, 'meta')
  const auth = await smallBucket(buckets, 'auth')
  const last = await keys.last()
  const compactRevision = Math.max(...readCompactions(meta))
  return {
    revision: Math.max(last === null ? 1 : decodeChangeKey(last.key).main, compactRevision),
    compactRevision,
    auth: {
      enabled: auth.get('authEnabled')?.[0] === 1,
      revision: decodeNumber(auth.get('authRevision') ?? ONE),
      roles: await all(readEntries(buckets, 'authRoles'), ([, value]) => decodeRole(value)),
      users: await all(readEntries(buckets, 'authUsers'), ([, value]) => decodeUser(value)),
    },
    alarms: (await all(readEntries(buckets, 'alarm'), ([key]) => decodeAlarm(key))).flat(),
    // Only etcd fills the `members` bucket. Coracle leaves it empty in its snapshots.
    isFromEtcd: (await smallBucket(buckets, 'members')).size > 0,
    async leases() {
      const leases = await all(readEntries(buckets, 'lease'), ([, value], at) =>
        decodeLease(value, at + 1),
      )
      // Sort the leases by signed id. In the file, they are sorted as unsigned numbers.
      return leases.sort((a, b) => (a.id < b.id ? -1 : 1))
    },
    changes: () => changesIn(keys),
  }
}

/** Returns the index of the last log entry applied to the database. */
export async function appliedIndexOf(file: EtcdDatabaseFile): Promise<number> {
  const meta = await smallBucket((await openDatabase(file)).buckets, 'meta')
  const index = meta.get('consistent_index')
  return index === undefined ? 0 : decodeNumber(index)
}

/**
 * Verifies an entire database file and returns its status. Fails with the same errors as
 * {@link readEtcdDatabase}.
 */
export async function describeEtcdDatabase(file: EtcdDatabaseFile): Promise<EtcdDatabaseStatus> {
  checkObject('file', file)
  await checkBolt(file.source, { sizeBytes: file.sizeBytes })
  const { buckets, sizeBytes } = await openDatabase(file)
  requireBucket(buckets, 'key')
  const meta = await smallBucket(buckets, 'meta')
  const liveKeys = new LiveKeys(readCompactions(meta))
  let revision = 0
  let hash = 0
  for (const [name, bucket] of buckets) {
    hash = crc32c(new TextEncoder().encode(name), hash)
    for await (const entries of bucket.entries())
      for (const { key, value } of entries) {
        if (value === null) continue
        hash = crc32c(value, crc32c(key, hash))
        if (name !== 'key') continue
        revision = decodeChangeKey(key).main
        if (value.length > 0) liveKeys.add(decodeChange(key, value))
      }
  }
  const version = text.decode(meta.get('storageVersion'))
  return { hash, revision, totalKeys: liveKeys.count, sizeBytes, version }
}

const text = new TextDecoder()
const ONE = Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 1)

type Buckets = ReadonlyMap<string, BoltBucket>
type Entry = readonly [key: Uint8Array, value: Uint8Array]

async function openDatabase(
  file: EtcdDatabaseFile,
): Promise<{ readonly buckets: Buckets; readonly sizeBytes: number }> {
  checkObject('file', file)
  const { root, sizeBytes } = await openBolt(file.source, { sizeBytes: file.sizeBytes })
  const buckets = new Map<string, BoltBucket>()
  for await (const entries of root.entries())
    for (const { key, bucket } of entries)
      if (bucket !== null) buckets.set(text.decode(key), bucket)
  return { buckets, sizeBytes }
}

function requireBucket(buckets: Buckets, name: BucketName): BoltBucket {
  const bucket = buckets.get(name)
  if (bucket === undefined)
    throw new RangeError(`not an etcd database: the bucket "${name}" is missing`)
  return bucket
}

/**
 * Iterates over a bucket's entries. A missing bucket is treated as empty, because older etcd
 * versions do not create all buckets.
 */
async function* readEntries(buckets: Buckets, name: string): AsyncGenerator<Entry> {
  const bucket = buckets.get(name)
  if (bucket === undefined) return
  for await (const entries of bucket.entries())
    for (const { key, value } of entries) if (value !== null) yield [key, value]
}

async function smallBucket(
  buckets: Buckets,
  name: BucketName,
): Promise<ReadonlyMap<string, Uint8Array>> {
  return new Map(
    await all(readEntries(buckets, name), ([key, value]) => [text.decode(key), value.slice()]),
  )
}

/**
 * Returns the finished and scheduled compaction revisions, or -1 if unset. They differ if etcd
 * stopped during a compaction, which it resumes on restart.
 */
function readCompactions(meta: ReadonlyMap<string, Uint8Array>): readonly [number, number] {
  const revisionAt = (key: string): number => {
    const value = meta.get(key)
    return value === undefined ? -1 : decodeChangeKey(value).main
  }
  return [revisionAt('finishedCompactRev'), revisionAt('scheduledCompactRev')]
}

async function* changesIn(keys: BoltBucket): AsyncGenerator<readonly KvChange[]> {
  for await (const entries of keys.entries()) {
    const changes: KvChange[] = []
    for (const { key, value } of entries)
      // Skip empty values. `etcdutl snapshot restore --bump-revision` writes one as a marker for
      // the new revision.
      if (value !== null && value.length > 0) changes.push(decodeChange(key, value))
    yield changes
  }
}

async function all<Item, Result>(
  items: AsyncIterable<Item>,
  map: (item: Item, index: number) => Result,
): Promise<Result[]> {
  const results: Result[] = []
  for await (const item of items) results.push(map(item, results.length))
  return results
}
