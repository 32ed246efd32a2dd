/** Checks how up to date a backup is, and whether its newest files are missing. */
import { BACKUP_KEYS } from '@coracle/etcd-protocol/internal'
import type { Event } from '@coracle/etcd-protocol/wire'
import { parseTime } from '../archive/names.ts'
import type { ChangeRecord } from '../archive/records.ts'
import { coveredUntil, type Listing, type Timeline } from '../archive/timelines.ts'
import { isUnreadable } from '../base/error.ts'
import { decodeChanges, readChanges, type Reader, revisionOf } from './files.ts'
import type { Target } from './target.ts'

const AGENT_PREFIX = Buffer.from(BACKUP_KEYS.prefix)

/** Returns the time up to which all writes are backed up, assuming that the files are intact. */
export async function readCoveredUntil(
  { archive, signal }: Reader,
  timeline: Timeline,
): Promise<number> {
  const header = await archive.readHeader(timeline.last.name, signal).catch(nullIfUnreadable)
  return coveredUntil(timeline, header)
}

/**
 * Examines the changes after the `restored` revision that the agent received late. Returns a
 * warning if any of them may have been committed before the `restored` time. The agents' own keys
 * do not count, because every restart writes them, even in an idle cluster.
 */
export async function describeLateChanges(
  reader: Reader,
  timeline: Timeline,
  restored: Target,
): Promise<readonly string[]> {
  let [position, lastLate, until] = [restored.revision, 0, timeline.began]
  for await (const { since, time, events, auth } of readRecords(reader, timeline, position)) {
    if (time <= restored.time) continue
    until = since
    if (since >= restored.time) break
    const added = events.filter((event) => revisionOf(event) > position)
    position = added.reduce((_, event) => revisionOf(event), position)
    if (auth !== undefined || !added.every(isAgentEvent)) lastLate = position
  }
  const warning = `the backup was behind at that time, so revisions after ${restored.revision} may also have been written before the requested time: restore by revision to include them, up to revision ${lastLate}`
  return [
    ...(lastLate > 0 ? [warning] : []),
    ...(until < restored.time ? [describeCoverage(until)] : []),
  ]
}

export function describeCoverage(until: number): string {
  return `the archive is only known to be complete up to ${new Date(until).toISOString()}: any writes between then and the requested time are missing`
}

/** Yields the records from a revision onwards, up to the first gap or unreadable file. */
async function* readRecords(
  { archive, signal }: Reader,
  { name }: Timeline,
  fromRevision: number,
): AsyncGenerator<ChangeRecord> {
  let position = fromRevision
  for await (const file of archive.listFiles(name, { kind: 'changes', fromRevision, signal })) {
    if (file.after > position) return
    const records = await readChanges(archive, file, { signal })
      .then((changes) => decodeChanges(file, changes))
      .catch(nullIfUnreadable)
    if (records === null) return
    yield* records
    position = file.revision
  }
}

function isAgentEvent({ kv }: Event): boolean {
  return kv ? AGENT_PREFIX.equals(kv.key.subarray(0, AGENT_PREFIX.length)) : false
}

/** An unreadable file proves no coverage, so the callers report an earlier time. */
function nullIfUnreadable(error: unknown): null {
  if (isUnreadable(error)) return null
  throw error
}

/**
 * Returns a warning if the timeline's newest files are missing. The heartbeat records the last
 * saved revision, so the files should reach at least that revision.
 */
export function describeLostTail({ name, heartbeat, last }: Timeline): readonly string[] {
  if (heartbeat === null || heartbeat.revision <= last.revision) return []
  return [
    `the last files of timeline ${name} are missing: it ends at revision ${last.revision}, but revision ${heartbeat.revision} was saved`,
  ]
}

/**
 * Returns a warning for each timeline that has lost all of its backup files. Only timelines that
 * are relevant to a restore at `time` are checked.
 */
export function describeLostTimelines(
  { timelines, emptied }: Listing,
  time: number,
): readonly string[] {
  const newest = timelines.findLast(({ began }) => began <= time)?.name ?? ''
  return emptied
    .filter((name) => name > newest && parseTime(name) <= time)
    .map(
      (name) =>
        `all backups of the newer timeline ${name} are missing. If that is intended, delete its directory too`,
    )
}
