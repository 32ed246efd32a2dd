/** How the first state of a restored cluster differs from the state that was saved. */
import { BACKUP_KEYS, type BackupStatus } from '@coracle/etcd-protocol'
import type { KvContents } from '@coracle/kv-state-machine'
import type { Timeline } from '../archive/timelines.ts'
import type { Moment } from '../base/error.ts'

const BILLION = 1_000_000_000

/**
 * The first state of a cluster that goes on at `revision`. Alarms are about members of the old one.
 *
 * @internal
 */
export function toFirstContents(saved: KvContents, revision: number): KvContents {
  return { ...skipTo(revision, saved), alarms: [] }
}

/**
 * What is skipped counts as compacted, so a client that has seen it gets an error, not older data.
 *
 * @internal
 */
export function skipTo(revision: number, saved: KvContents): KvContents {
  return revision === saved.revision ? saved : { ...saved, revision, compactRevision: revision }
}

/**
 * Above all revisions that the archive has, and those that it has missed. It is rounded and not taken from
 * a clock, because each member of a cluster is restored on its own, and all must agree.
 */
export function findSafeRevision(timelines: readonly Timeline[]): number {
  const highest = Math.max(...timelines.map(({ last }) => last.revision))
  return (Math.ceil(highest / BILLION) + 1) * BILLION
}

/** Adds one revision, in which the status tells the next runner to begin a timeline, and after which. */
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
