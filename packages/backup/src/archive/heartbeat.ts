/**
 * Reads and writes the heartbeat file, which is part of the archive format.
 *
 * An idle cluster produces no new backup files. The backup agent therefore rewrites the heartbeat
 * file periodically, to show that the backup is still up to date. All other files in a timeline are
 * immutable.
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
  /**
   * How long this heartbeat is valid. A running agent renews the heartbeat before it expires. The
   * value is 0 after a clean shutdown.
   */
  readonly ttlMs: number
  /**
   * The last backed-up revision. It includes every write made before the `savedUntil` timestamp.
   */
  readonly revision: number
  readonly savedUntil: number
  readonly fullRevision: number
  /** The timeline's retention period, or null to keep backups indefinitely. */
  readonly keepMs: number | null
  /** The IDs of the voting members, in hexadecimal. */
  readonly voters: readonly string[]
}

interface Destination {
  readonly timeline: string
  readonly header: Header
}

/**
 * Reads a timeline's heartbeat file. Returns null if the file is unreadable or missing, as in
 * archives written by release 0.4.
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
 * Writes a marker file to record that two clusters wrote to this timeline. A flag in the heartbeat
 * file would not work, because the other cluster overwrites that file.
 */
export async function markShared(
  archive: Archive,
  { timeline, header }: Destination,
  signal: AbortSignal,
): Promise<void> {
  await archive.writeAs(sharedMarkerName(timeline), { header, body: [Buffer.from('{}')] }, signal)
}

async function readJson(archive: Archive, name: string, signal: AbortSignal): Promise<unknown> {
  try {
    await using file = await archive.open(name, { signal })
    return await json(file.body)
  } catch (error) {
    // S3 returns AccessDenied for a missing object under some bucket policies.
    if (isUnreadable(error) || hasStoreCode(error, 'AccessDenied')) return null
    throw error
  }
}

export async function writeHeartbeat(
  archive: Archive,
  { timeline, header }: Destination,
  heartbeat: Heartbeat,
  signal: AbortSignal,
): Promise<void> {
  const body = [Buffer.from(JSON.stringify(heartbeat))]
  await archive.writeAs(heartbeatName(timeline), { header, body }, signal)
}

/**
 * Returns the time until the heartbeat expires. The result never exceeds the TTL, even if the
 * heartbeat's timestamp is in the future.
 */
export function remainingMs(heartbeat: Heartbeat | null, now: number): number {
  if (heartbeat === null) return 0
  return Math.max(0, heartbeat.ttlMs - Math.max(0, now - heartbeat.time))
}
