import { combineCrc32c, crc32c } from '../bytes/crc32c.ts'
import { type ClusterState, encodeMembers } from '../cluster/cluster-state.ts'
import type { AuthState } from '../commands/auth-types.ts'
import type { Lease } from '../commands/types.ts'
import { inOrder } from '../engine/index/leases.ts'
import { endOfRevision, segmentIndex } from '../engine/log/change-log.ts'
import { fetchRecords } from '../engine/log/fetch.ts'
import type { RecordBytes } from '../engine/log/record-bytes.ts'
import { RecordList } from '../engine/log/record-list.ts'
import { encodedPair, readSub } from '../engine/log/record.ts'
import type { Segment } from '../engine/log/segment.ts'
import type { HistoryView, MvccView } from '../engine/mvcc/mvcc-store.ts'
import { type RecordSet, removedBy } from '../engine/mvcc/superseded.ts'
import type { Sequence } from '../engine/ref.ts'
import { type IoTask, mapped, type Task } from '../tasks/task.ts'

/** The result of etcd's HashKV. Members with the same data return identical results. */
export interface KvHash {
  readonly type: 'hash'
  readonly hash: number
  /** The store's revision. */
  readonly revision: number
  readonly compactRevision: number
  /** The last revision included in the hash. */
  readonly hashRevision: number
}

/** The checksum of some changes, and the number of bytes that it covers. */
interface Checksum {
  readonly hash: number
  readonly bytes: number
}

/**
 * Caches the checksum of each segment's live records. Records are only appended or marked dead, so
 * the two counts tell whether an entry is current.
 */
export type SegmentHashes = WeakMap<RecordBytes, Checksum & Pick<Segment, 'count' | 'liveCount'>>

/** The initial hash value. etcd hashes the name of its bbolt bucket, `key`, before the data. */
const BUCKET_HASH = crc32c(new TextEncoder().encode('key'))
const UNDERSCORE = 0x5f
const TOMBSTONE = 0x74

/**
 * Computes etcd's HashKV: a CRC-32C over the key bucket in revision order. Each entry is a 17-byte
 * revision (plus `t` for a tombstone) followed by the protobuf key-value pair.
 *
 * As in etcd, the hash excludes:
 * - tombstones at the compacted revision, which members may or may not have removed
 * - versions that survived compaction but are superseded at the hashed revision
 *
 * Revision 0 means the latest revision. A negative revision hashes no entries. With `cache`, old
 * segments are read only if they have changed.
 */
export function* hashChanges(
  view: HistoryView,
  revision: number,
  cache?: SegmentHashes,
): IoTask<KvHash> {
  const { compactRevision } = view
  const hashRevision = revision === 0 ? view.revision : revision
  const to = endOfRevision(view.log, hashRevision)
  const superseded = yield* supersededBefore(view, to)
  // Exclude key versions that survived the last compaction but have since been overwritten. As in
  // etcd, they are included if the store has no keys at the hashed revision.
  const { hash } = yield* hashLog(view, { to, superseded, cache })
  return { type: 'hash', hash, revision: view.revision, compactRevision, hashRevision }
}

/**
 * A partial HashKV result that covers only the changes since the previous compaction. The full hash
 * can be computed later by adding the older versions that compaction kept.
 */
export interface RecentHash extends Omit<KvHash, 'type' | 'revision'> {
  readonly type: 'recent-hash'
  readonly bytes: number
}

/** Hashes only the changes since the last compaction, so the cost does not grow with store size. */
export function* hashRecentChanges(
  view: HistoryView,
  revision: number,
): IoTask<RecentHash | KvHash> {
  const { log, compactRevision } = view
  const [from, to] = [endOfRevision(log, compactRevision), endOfRevision(log, revision)]
  // Check whether any key existed at `revision`. As a shortcut, compare counts first: if the store
  // has 100 keys now and only 10 changes were made since, at least 90 keys already existed.
  const hasVisibleKey = view.keyCount > log.end - to || (yield* supersededBefore(view, to)) !== null
  if (!hasVisibleKey) return yield* hashChanges(view, revision)
  const recent = yield* hashLog(view, { from, to, continued: 0 })
  return { type: 'recent-hash', ...recent, compactRevision, hashRevision: revision }
}

/**
 * Completes a partial hash by adding the older versions that compaction kept. Returns null if the
 * store was compacted again in the meantime.
 */
export function* completeHash(recent: RecentHash, view: HistoryView): IoTask<KvHash | null> {
  const { compactRevision, hashRevision } = recent
  if (view.compactRevision !== hashRevision) return null
  const survivors = yield* hashLog(view, { to: endOfRevision(view.log, compactRevision) })
  const hash = combineCrc32c(survivors.hash, recent.hash, recent.bytes)
  return { type: 'hash', hash, revision: view.revision, compactRevision, hashRevision }
}

/**
 * Returns the key versions that were replaced before sequence number `end`, but are not dead yet.
 * Returns null if the store had no keys at that point.
 */
function* supersededBefore(
  { log, sweep, compactRevision }: HistoryView,
  end: Sequence,
): Task<RecordSet | null> {
  const next = sweep.next < sweep.end ? sweep.next : endOfRevision(log, compactRevision)
  const superseded = yield* removedBy({ next, end, revision: 0 }, log)
  const isVisible = (segment: Segment, slot: number): boolean =>
    !segment.isDead(slot) && !segment.isTombstone(slot) && !superseded.has(segment, slot)
  for (const segment of log.segments) {
    for (let slot = segment.slotFrom(end) - 1; slot >= 0; slot--)
      if (isVisible(segment, slot)) return superseded
    yield
  }
  return null
}

interface Hashed {
  readonly from?: Sequence
  readonly to: Sequence
  /** These versions are excluded, unless they are newer than the compacted revision. */
  readonly superseded?: RecordSet | null
  readonly cache?: SegmentHashes | undefined
  /** Initial CRC value. */
  readonly continued?: number
}

/** Hashes the changes in [from, to), one segment per batch. */
function* hashLog(
  { log, sweep, compactRevision }: HistoryView,
  { from = 0, to, superseded = null, cache, continued = BUCKET_HASH }: Hashed,
): IoTask<Checksum> {
  const unswept = yield* removedBy(sweep, log)
  const isExcluded = (segment: Segment, slot: number): boolean => {
    if (segment.isDead(slot) || unswept.has(segment, slot)) return true
    const main = segment.main(slot)
    if (segment.isTombstone(slot) && main === compactRevision) return true
    if (superseded === null || main > compactRevision) return false
    return segment.isTombstone(slot) || superseded.has(segment, slot)
  }
  let hash = continued
  let bytes = 0
  for (const segment of log.segments.slice(Math.max(segmentIndex(log.firsts, from), 0))) {
    const end = segment.slotFrom(to)
    if (end === 0) break
    const { count, liveCount, records } = segment
    const isCacheable =
      segment.main(count - 1) < compactRevision &&
      !unswept.hasAnyOf(segment) &&
      superseded?.hasAnyOf(segment) === false
    let part = isCacheable ? cache?.get(records) : undefined
    if (part?.count !== count || part.liveCount !== liveCount) {
      const list = new RecordList()
      for (let slot = segment.slotFrom(from); slot < end; slot++)
        if (!isExcluded(segment, slot)) list.add(segment, slot)
      part = { ...(yield* hashRecords(list)), count, liveCount }
      if (isCacheable) cache?.set(records, part)
      yield
    }
    hash = combineCrc32c(hash, part.hash, part.bytes)
    bytes += part.bytes
  }
  return { hash, bytes }
}

function* hashRecords(list: RecordList): IoTask<Checksum> {
  const revisionKey = new RevisionKey()
  let hash = 0
  let bytes = 0
  for (const [at, record] of (yield* fetchRecords(list)).entries()) {
    const key = revisionKey.of(list.segment(at), list.slot(at), readSub(record))
    const pair = encodedPair(record)
    hash = crc32c(pair, crc32c(key, hash))
    bytes += key.length + pair.length
  }
  return { hash, bytes }
}

/** Hashes the entire replicated state, including uncompacted history. */
export function* hashStore(view: MvccView, cluster: ClusterState, auth: AuthState): IoTask<number> {
  const { revision, compactRevision } = view
  const { hash } = yield* hashLog(view, { to: endOfRevision(view.log, revision) })
  const { renewals } = view.leases
  const leases = yield* mapped(yield* inOrder(view.leases.leases), fieldsOfLease)
  const rest = JSON.stringify([
    revision,
    compactRevision,
    fieldsOfCluster(cluster),
    [renewals, leases],
    listAuthFields(auth),
  ])
  return crc32c(new TextEncoder().encode(rest), hash)
}

function fieldsOfCluster(cluster: ClusterState): readonly unknown[] {
  const members = encodeMembers(cluster).map((member) => [member.id, member])
  return [members, cluster.alarms, cluster.downgradeTarget]
}

function fieldsOfLease({ id, ttl, remainingTtl, renewal }: Lease): readonly unknown[] {
  return [String(id), ttl, remainingTtl, renewal]
}

function listAuthFields({ enabled, revision, users, roles }: AuthState): readonly unknown[] {
  const byName = (a: { readonly name: string }, b: { readonly name: string }): number =>
    a.name < b.name ? -1 : 1
  const userFields = users
    .toSorted(byName)
    .map((user) => [user.name, user.passwordHash, user.noPassword, user.roles])
  const roleFields = roles
    .toSorted(byName)
    .map(({ name, permissions }) => [
      name,
      permissions.map(({ type, key, rangeEnd }) => [type, [...key], [...rangeEnd]]),
    ])
  return [enabled, revision, userFields, roleFields]
}

/** Encodes revisions in etcd's bucket key format. */
class RevisionKey {
  readonly #bytes = new Uint8Array(18)
  readonly #ofPut = this.#bytes.subarray(0, 17)
  readonly #view = new DataView(this.#bytes.buffer)

  constructor() {
    this.#bytes[8] = UNDERSCORE
    this.#bytes[17] = TOMBSTONE
  }

  of(segment: Segment, slot: number, sub: number): Uint8Array {
    const main = segment.main(slot)
    this.#view.setUint32(0, Math.floor(main / 2 ** 32))
    this.#view.setUint32(4, main)
    this.#view.setUint32(13, sub)
    return segment.isTombstone(slot) ? this.#bytes : this.#ofPut
  }
}
