/**
 * Reports space usage, key versions and deletions from in-memory metadata, without reading values.
 */
import { findNewest, scan } from '../engine/index/tree.ts'
import { type Key, toKey } from '../engine/key.ts'
import { endOfRevision, locate, type Located, newestBefore } from '../engine/log/change-log.ts'
import type { KeysView } from '../engine/mvcc/mvcc-store.ts'
import { isLive, NO_REF, type Ref } from '../engine/ref.ts'
import { BATCH_SIZE } from '../tasks/batch-size.ts'
import type { IoScheduler } from '../tasks/scheduler.ts'
import { type Cancellable, type Task, untilCancelled } from '../tasks/task.ts'

/** Space usage statistics. Byte counts include keys, values and a small per-record overhead. */
export interface KvUsage {
  /** Number of live keys. */
  readonly keys: number
  /** Bytes used by the latest versions of live keys. */
  readonly liveBytes: number
  /** Bytes used by old versions and deleted keys, which compaction would free. */
  readonly historyBytes: number
}

export interface KvUsageByChild {
  readonly total: KvUsage
  /**
   * Usage for each child of the prefix, largest first. Keys are grouped like file paths: under the
   * prefix `a/`, the keys `a/b/1` and `a/b/2` both belong to the child `a/b/`. A leading `/` is not
   * treated as a separator.
   */
  readonly children: readonly (KvUsage & { readonly key: Uint8Array })[]
}

export interface KvVersion {
  readonly revision: number
  readonly isDeletion: boolean
}

/** A group of keys that were deleted in the same revision and have not been recreated. */
export interface KvDeletion {
  readonly revision: number
  readonly keys: number
  /** Longest common prefix of the deleted keys. */
  readonly prefix: Uint8Array
}

/**
 * A point-in-time view for inspecting keys. Prefix scans run in batches and yield to other work.
 */
export interface KvInspection {
  /** Returns the space usage of a prefix and of its `limit` largest children. */
  usage(prefix: Uint8Array, limit: number, cancellable: Cancellable): Promise<KvUsageByChild>
  /** Returns the `limit` most recent deletions under a prefix that have not been compacted. */
  deletions(
    prefix: Uint8Array,
    limit: number,
    cancellable: Cancellable,
  ): Promise<readonly KvDeletion[]>
  /** Lists a key's uncompacted versions up to `revision`, newest first. */
  versions(key: Uint8Array, revision: number): Iterable<KvVersion>
}

export function inspect(view: KeysView, scheduler: IoScheduler): KvInspection {
  return {
    usage: async (prefix, limit, cancellable) =>
      scheduler.run(untilCancelled(usage(view, toKey(prefix), limit), cancellable)),
    deletions: async (prefix, limit, cancellable) =>
      scheduler.run(untilCancelled(deletions(view, toKey(prefix), limit), cancellable)),
    versions: (key, revision) => versions(view, toKey(key), revision),
  }
}

/** Whether any key starts with `prefix`. Deleted keys count until they are compacted. */
export function hasPrefix({ root }: Pick<KeysView, 'root'>, prefix: Key): boolean {
  let isFound = false
  scan(root, { from: prefix, to: null }, (page, slot) => {
    isFound = page.key(slot).startsWith(prefix)
    return false
  })
  return isFound
}

function* usage(view: KeysView, prefix: Key, limit: number): Task<KvUsageByChild> {
  const total = { keys: 0, liveBytes: 0, historyBytes: 0 }
  const children: (typeof total & { readonly key: Key })[] = []
  const keepLargest = (): void => {
    children
      .sort((a, b) => b.liveBytes + b.historyBytes - a.liveBytes - a.historyBytes)
      .splice(limit)
  }
  let steps = 0
  for (const { key, ref } of entriesBelow(view, prefix)) {
    const name = key.slice(0, key.indexOf('/', Math.max(prefix.length, 1)) + 1 || key.length)
    let child = children.at(-1)
    if (child?.key !== name) {
      if (children.length > limit + BATCH_SIZE) keepLargest()
      child = { key: name, keys: 0, liveBytes: 0, historyBytes: 0 }
      children.push(child)
    }
    child.keys += Number(isLive(ref))
    total.keys += Number(isLive(ref))
    let part: keyof KvUsage = isLive(ref) ? 'liveBytes' : 'historyBytes'
    for (let at = retained(view, ref); at !== null; at = before(view, at)) {
      const bytes = at.segment.recordBytes(at.slot)
      child[part] += bytes
      total[part] += bytes
      part = 'historyBytes'
      if (++steps % BATCH_SIZE === 0) yield
    }
    if (++steps % BATCH_SIZE === 0) yield
  }
  keepLargest()
  const used = children.filter((child) => child.liveBytes + child.historyBytes > 0)
  return { total, children: used.map((child) => ({ ...child, key: toBytes(child.key) })) }
}

function* deletions(view: KeysView, prefix: Key, limit: number): Task<readonly KvDeletion[]> {
  let found = new Map<number, { readonly first: Key; last: Key; keys: number }>()
  const newest = () => [...found].sort(([a], [b]) => b - a).slice(0, limit)
  let steps = 0
  for (const { key, ref } of entriesBelow(view, prefix)) {
    if (++steps % BATCH_SIZE === 0) yield
    const at = isLive(ref) ? null : retained(view, ref)
    if (at === null) continue
    const revision = at.segment.main(at.slot)
    const deletion = found.get(revision) ?? { first: key, last: key, keys: 0 }
    deletion.last = key
    deletion.keys += 1
    found.set(revision, deletion)
    if (found.size > limit + BATCH_SIZE) found = new Map(newest())
  }
  return newest().map(([revision, { first, last, keys }]) => {
    let shared = 0
    while (shared < first.length && first[shared] === last[shared]) shared += 1
    return { revision, keys, prefix: toBytes(first.slice(0, shared)) }
  })
}

function* versions(view: KeysView, key: Key, revision: number): Iterable<KvVersion> {
  if (revision < view.compactRevision) return
  const newest = findNewest(view.root, key)?.ref ?? NO_REF
  const ref = newestBefore(view.log, newest, endOfRevision(view.log, revision))
  for (let at = retained(view, ref); at !== null; at = before(view, at))
    yield { revision: at.segment.main(at.slot), isDeletion: at.segment.isTombstone(at.slot) }
}

/**
 * Looks up a record, and returns null if it was compacted. A compacted tombstone may still be in
 * the change log until background cleanup removes it, so its revision is checked too.
 */
function retained(view: KeysView, ref: Ref): Located | null {
  const at = ref === NO_REF ? null : locate(view.log, ref)
  return at !== null && (isLive(ref) || at.segment.main(at.slot) > view.compactRevision) ? at : null
}

function before(view: KeysView, { segment, slot }: Located): Located | null {
  return segment.main(slot) > view.compactRevision ? retained(view, segment.previous(slot)) : null
}

/** Iterates in order over keys with a prefix, including tombstones. */
function* entriesBelow(view: KeysView, prefix: Key): Iterable<{ key: Key; ref: Ref }> {
  for (let from = prefix; ;) {
    const batch: { key: Key; ref: Ref }[] = []
    scan(view.root, { from, to: null }, (page, slot) => {
      const key = page.key(slot)
      return key.startsWith(prefix) && batch.push({ key, ref: page.ref(slot) }) < BATCH_SIZE
    })
    yield* batch
    const last = batch[BATCH_SIZE - 1]
    if (last === undefined) return
    from = `${last.key}\0`
  }
}

function toBytes(key: Key): Uint8Array {
  return Uint8Array.from(key, (character) => character.charCodeAt(0))
}
