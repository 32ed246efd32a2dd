/** Converts a backed-up state into the initial state of a restored cluster. */
import { BACKUP_KEYS, type BackupStatus } from '@coracle/etcd-protocol/internal'
import type { KvContents } from '@coracle/kv-state-machine'
import { MIN_CLOCK_COUNTER, revisionByClock } from '@coracle/kv-state-machine/internal'
import type { Clock } from '../base/clock.ts'
import type { Moment } from '../base/error.ts'

const BILLION = 1_000_000_000

/**
 * Returns the initial state for a restored cluster that starts at `revision`. Alarms are cleared,
 * because they refer to the old cluster's members.
 */
export function toFirstContents(saved: KvContents, revision: number): KvContents {
  return { ...skipTo(revision, saved), alarms: [] }
}

/**
 * Advances the revision and marks all earlier history as compacted. A client that resumes from an
 * old revision then gets a compaction error instead of stale data.
 */
function skipTo(revision: number, saved: KvContents): KvContents {
  return revision === saved.revision ? saved : { ...saved, revision, compactRevision: revision }
}

/**
 * Returns a revision at least one billion above the archive's `highest`, to allow for writes that were never backed up.
 * It depends only on the archive, because members are restored separately, and must all compute the same revision.
 */
export function findSafeRevision(highest: number): number {
  return (Math.ceil(highest / BILLION) + 1) * BILLION
}

/**
 * Returns the starting revision for a cluster that then raises it to the clock. If `highest` came from
 * the clock, `safe` could be ahead of it, and each restore would choose the same revision.
 */
export function findLeastRevision(highest: number, safe: number): number {
  // `markRestored` adds one revision, and only a higher one discards the history.
  return highest >= MIN_CLOCK_COUNTER ? highest + 2 : safe
}

/** Returns the revision of an exported snapshot. `etcdutl` does not raise it, so it must be safe by itself. */
export function findExportedRevision(highest: number, clock: Clock): number {
  const byClock = revisionByClock(highest, clock)
  return highest >= MIN_CLOCK_COUNTER && byClock > highest + 1 ? byClock : findSafeRevision(highest)
}

/**
 * Updates the backup status key to record which timeline was restored. The next backup agent then
 * starts a new timeline.
 */
export function markRestored(saved: KvContents, moment: Moment, lineage: string): KvContents {
  const status: BackupStatus = {
    lineage,
    timeline: null,
    parent: { timeline: moment.timeline, revision: moment.revision },
    to: null,
    revision: 0,
    fullRevision: 0,
    time: moment.time.getTime(),
    gapTime: 0,
    problem: null,
  }
  const revision = saved.revision + 1
  const pair = { key: Buffer.from(BACKUP_KEYS.status), value: Buffer.from(JSON.stringify(status)) }
  const kv = { ...pair, createRevision: revision, modRevision: revision, version: 1, lease: 0n }
  return {
    ...saved,
    revision,
    async *changes() {
      yield* saved.changes()
      yield [{ kv, sub: 0, isDeletion: false }]
    },
  }
}
