/** Determines the time range that a timeline is known to cover. */
import { parseTime } from '../archive/names.ts'
import type { Listing, Timeline } from '../archive/timelines.ts'

/** Returns the time up to which all writes are backed up, assuming that the files are intact. */
export function coveredUntil({ heartbeat, last }: Timeline): number {
  const isComplete = heartbeat !== null && heartbeat.revision <= last.revision
  return Math.max(last.time, isComplete ? heartbeat.savedUntil : 0)
}

/**
 * Detects missing files at the end of a timeline by comparing the last file with the revision
 * recorded in the heartbeat.
 */
export function describeLostTail({ name, heartbeat, last }: Timeline): readonly string[] {
  if (heartbeat === null || heartbeat.revision <= last.revision) return []
  return [
    `the last files of timeline ${name} are missing: it ends at revision ${last.revision}, but revision ${heartbeat.revision} was saved`,
  ]
}

/**
 * Reports timelines whose backup files are all missing, if a restore to this time would have used
 * them.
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
