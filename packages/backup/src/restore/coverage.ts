/** Checks how up to date a backup is, and whether its newest files are missing. */
import { parseTime } from '../archive/names.ts'
import type { Listing, Timeline } from '../archive/timelines.ts'

/** Returns the time up to which all writes are backed up, assuming that the files are intact. */
export function coveredUntil({ heartbeat, last }: Timeline): number {
  const isComplete = heartbeat !== null && heartbeat.revision <= last.revision
  return Math.max(last.time, isComplete ? heartbeat.savedUntil : 0)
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
