/**
 * Heartbeat file format (persistent). The agent rewrites this file periodically to show that the
 * backup is up to date, because an idle cluster produces no other files. All other files in a
 * timeline are immutable.
 */
import { json } from 'node:stream/consumers'
import { hasStoreCode, isUnreadable } from '../base/error.ts'
import type { Archive, Header } from './archive.ts'
import { heartbeatName, sharedMarkerName } from './names.ts'

export interface Heartbeat {
  /** The agent's random ID. */
  readonly agent: string
  /** The fencing token from the agent's election. A later leader always has a higher token. */
  readonly token: number
  /** When the agent last confirmed its leadership, in Unix milliseconds. */
  readonly time: number
  /** A running agent writes the next heartbeat within this time. 0 after a clean shutdown. */
  readonly ttlMs: number
  /** All writes made before `savedUntil` are backed up, at or below this revision. */
  readonly revision: number
  readonly savedUntil: number
  readonly fullRevision: number
  /** The timeline's retention; null if unlimited. */
  readonly keepMs: number | null
  /** The IDs of the voting members, in hexadecimal. */
  readonly voters: readonly string[]
}

interface Place {
  readonly timeline: string
  readonly header: Header
}

/**
 * Returns null if the heartbeat is permanently unreadable or missing. Release 0.4 did not write
 * heartbeats.
 */
export async function readHeartbeat(
  archive: Archive,
  timeline: string,
  signal: AbortSignal,
): Promise<Heartbeat | null> {
  return (await readJson(archive, heartbeatName(timeline), signal)) as Heartbeat | null
}

/**
 * Whether two clusters wrote to this timeline. If so, its last files may come from either cluster.
 */
export async function isShared(
  archive: Archive,
  timeline: string,
  signal: AbortSignal,
): Promise<boolean> {
  return (await readJson(archive, sharedMarkerName(timeline), signal)) !== null
}

/**
 * Records that two clusters wrote to this timeline. Uses a separate file, because the other cluster
 * would overwrite a flag in the heartbeat file.
 */
export async function markShared(
  archive: Archive,
  { timeline, header }: Place,
  signal: AbortSignal,
): Promise<void> {
  await archive.writeAs(sharedMarkerName(timeline), { header, body: [Buffer.from('{}')] }, signal)
}

async function readJson(archive: Archive, name: string, signal: AbortSignal): Promise<unknown> {
  try {
    await using file = await archive.open(name, { signal })
    return await json(file.body)
  } catch (error) {
    // Depending on the policy, S3 reports a missing object as AccessDenied.
    if (isUnreadable(error) || hasStoreCode(error, 'AccessDenied')) return null
    throw error
  }
}

export async function writeHeartbeat(
  archive: Archive,
  { timeline, header }: Place,
  heartbeat: Heartbeat,
  signal: AbortSignal,
): Promise<void> {
  const body = [Buffer.from(JSON.stringify(heartbeat))]
  await archive.writeAs(heartbeatName(timeline), { header, body }, signal)
}

/** Returns the heartbeat's remaining TTL, capped so that clock skew cannot extend it. */
export function remainingMs(heartbeat: Heartbeat | null, now: number): number {
  if (heartbeat === null) return 0
  return Math.max(0, heartbeat.ttlMs - Math.max(0, now - heartbeat.time))
}
