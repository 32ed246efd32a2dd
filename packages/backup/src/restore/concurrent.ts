/** Detects whether several clusters are writing to the same archive. */
import type { Origin } from '../archive/archive.ts'
import { isShared, readHeartbeat, remainingMs } from '../archive/heartbeat.ts'
import { isActiveAfter, type Timeline } from '../archive/timelines.ts'
import { sleepOrThrow } from '../base/clock.ts'
import type { Reader } from './files.ts'

const POLL_MS = 500

/** Returns the newest timeline and any older timelines that were still active after it started. */
export async function findConcurrent(
  reader: Reader,
  timelines: readonly Timeline[],
): Promise<readonly Timeline[]> {
  const newest = timelines.at(-1)
  if (newest === undefined) return []
  const concurrent: Timeline[] = []
  for (const each of timelines)
    if (each === newest || (await isActiveAfter(reader, each, newest.began))) concurrent.push(each)
  return concurrent
}

/**
 * Like {@link findConcurrent}, but also detects idle clusters, which write only heartbeats. Waits
 * for each older timeline's heartbeat to be renewed or to expire. A renewal means that the cluster
 * is still running.
 */
export async function resolveConcurrent(
  reader: Reader,
  timelines: readonly Timeline[],
): Promise<readonly Timeline[]> {
  const { archive, signal, progress } = reader
  const { clock } = archive.platform
  const current = [...timelines]
  for (const [at, timeline] of timelines.slice(0, -1).entries()) {
    const polls = Math.ceil(remainingMs(timeline.heartbeat, clock.timeOfDay()) / POLL_MS)
    if (polls === 0) continue
    const count = progress('checking that the previous cluster has stopped', polls)
    for (
      let poll = 0;
      poll < polls && (await findConcurrent(reader, current)).length === 1;
      poll++
    ) {
      await sleepOrThrow(clock, POLL_MS, signal)
      current[at] = { ...timeline, heartbeat: await readHeartbeat(archive, timeline.name, signal) }
      count(1)
    }
  }
  return await findConcurrent(reader, current)
}

export async function describeSharing(
  { archive, signal }: Reader,
  { name }: Timeline,
): Promise<readonly string[]> {
  if (!(await isShared(archive, name, signal))) return []
  return [
    `a copy of the cluster also wrote to timeline ${name}, whose last revisions may be the copy's`,
  ]
}

/**
 * Returns a warning if a timeline appears to have started before its parent timeline. This happens
 * when a backup agent's clock is wrong.
 */
export function describeMisordered(
  name: string,
  origin: Origin | null,
  newest: Timeline | undefined,
): readonly string[] {
  if (newest === undefined || origin?.parent?.timeline !== newest.name || name > newest.name)
    return []
  return [
    `timeline ${name} continues ${newest.name}, but has an earlier time because an agent's clock was wrong`,
  ]
}
