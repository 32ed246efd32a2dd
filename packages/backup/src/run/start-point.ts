/**
 * Decides how a newly elected agent starts. It can resume the existing backup, take a new full
 * backup, or start a new timeline.
 */
import type { BackupStatus } from '@coracle/etcd-protocol/internal'
import { type Header, type Origin, trackClock } from '../archive/archive.ts'
import { remainingMs } from '../archive/heartbeat.ts'
import { type ArchiveFile, formatName, formatTimeline, parseTime } from '../archive/names.ts'
import {
  coveredUntil,
  lastActiveTime,
  readOrigin,
  scanTimeline,
  type Timeline,
} from '../archive/timelines.ts'
import { BackupError, describe, isUnreadable } from '../base/error.ts'
import type { ChainFiles } from './chain.ts'
import { type TakenSnapshot, takeSnapshot, toFullMetadata } from './full.ts'
import { compareHistory, fetchPosition, fetchVoters, type HistoryComparison } from './history.ts'
import type { AgentContext } from './options.ts'
import type { StatusKey } from './status.ts'
import { fetchAuthFingerprint } from './users.ts'

/**
 * The initial state of a backup session. Exactly one of these fields is set:
 * - `chain`, if an intact backup can be resumed.
 * - `damage`, if the existing backup is unusable and must be replaced.
 * - `snapshot`, if the session starts with a new full backup.
 */
export interface StartPoint {
  readonly last: Omit<ArchiveFile, 'bytes'>
  readonly header: Header
  /** All writes made before this time are in the archive. */
  readonly savedUntil: number
  readonly chain: ChainFiles | null
  /** Why the existing backup cannot be restored, if it is unusable. */
  readonly damage: string | null
  /**
   * A new snapshot, if the session starts with a full backup. The session must upload the snapshot
   * and then dispose it.
   */
  readonly snapshot: TakenSnapshot | null
  /** The timeline's newest existing full backup. */
  readonly previousFull: ArchiveFile | undefined
  /** The last time at which the archive was known to be restorable. */
  readonly intactTime: number
  readonly gapTime: number
}

type Position = Omit<StartPoint, 'intactTime' | 'gapTime'>

/**
 * If the cluster is this many revisions ahead of the backup, assume that it was restored with a
 * revision bump. A wrong guess is harmless, because it only starts a new timeline.
 */
const RESTORE_JUMP = 1_000_000
const MAX_CLOCK_SKEW_MS = 300_000
/**
 * Full backups up to this size are read completely at startup to verify them. For larger backups, a
 * size check is sufficient.
 */
const REREAD_BYTES = 16 << 20

/**
 * Compares the cluster with the archive to find where the backup should resume. If the archive
 * belongs to another cluster, rejects with `OTHER_CLUSTER` and writes nothing.
 */
export async function findStartPoint(
  context: AgentContext,
  key: StatusKey,
  signal: AbortSignal,
): Promise<StartPoint> {
  const { client, archive, now } = context
  const status = await key.read(signal)
  const timeline = await findTimeline(context, status, signal)
  const times = { intactTime: status.time, gapTime: detectLostTimeline(context, status, timeline) }
  if (timeline === null)
    return { ...(await beginTimeline(context, key, { status, timeline }, signal)), ...times }
  const isOwn = timeline.name === status.timeline
  const last = timeline.spans.at(-1)?.last ?? timeline.last
  const header = await readLastHeader(context, last, signal)
  const comparison = header && (await compareHistory(client, { ...header, ...last }, signal))
  const origin = header?.origin ?? (await readOrigin(archive, timeline, signal))
  // The lineage ID links a cluster to its archive, and is stored in the backup status key. If that
  // key was deleted, recover the ID from the archive, unless the histories have diverged.
  const lineage =
    status.lineage ?? (comparison === 'diverged' ? null : header?.origin.lineage) ?? null
  if (lineage === null && header === null)
    throw new BackupError(
      'DAMAGED',
      `${last.name} is unreadable, so ${archive.address} may belong to another cluster: remove that file, or back up to another location`,
    )
  if (origin !== null && lineage !== origin.lineage)
    throw new BackupError(
      'OTHER_CLUSTER',
      `${archive.address} has the backups of another cluster, so this cluster is not being backed up. The archive is unchanged: restore from it, or back up to another location`,
    )
  if (isOwn && (header === null || comparison === 'compacted')) times.gapTime = now()
  if (header && comparison && (await isSameCluster(context, timeline, comparison, signal))) {
    // The status and the header also remember a full backup that has since been lost.
    const fullRevision = Math.max(
      header.fullRevision ?? 0,
      isOwn ? status.fullRevision : 0,
      timeline.fulls.at(-1)?.revision ?? 0,
    )
    const end = { timeline, last, header: { ...header, fullRevision } }
    if (comparison === 'continues' && (isOwn || status.lineage === null))
      return { ...(await resume(context, status, end, signal)), ...times }
    if (isOwn) return { ...(await bridgeGap(context, end, signal)), ...times }
  }
  if (isOwn && comparison === 'diverged') {
    const message = `timeline ${timeline.name} ends at revision ${last.revision}, and may have writes that this cluster lacks, for example after a recovery. Restores now default to a new timeline: select the previous timeline to restore those writes`
    context.log({ level: 'warn', type: 'backup-diverged', message })
  }
  const parent = isOwn ? { timeline: timeline.name, revision: status.revision } : status.parent
  const before = { status: { ...status, lineage, parent }, timeline }
  return { ...(await beginTimeline(context, key, before, signal)), ...times }
}

/**
 * Checks whether this cluster's timeline has disappeared from the archive. If so, logs a warning
 * and returns the current time as the new `gapTime`. Otherwise returns the existing `gapTime`.
 */
function detectLostTimeline(
  context: AgentContext,
  status: BackupStatus,
  found: Timeline | null,
): number {
  const { archive, log, now } = context
  const { to, revision, timeline, gapTime } = status
  if (to !== archive.address || revision === 0 || found?.name === timeline) return gapTime
  const message = `${archive.address} no longer contains timeline ${timeline}: it was deleted, or the agents do not share this directory`
  log({ level: 'warn', type: 'backup-gap', message })
  return now()
}

/** Finds the timeline recorded in the status, falling back to the newest timeline. */
async function findTimeline(
  { archive }: AgentContext,
  status: BackupStatus,
  signal: AbortSignal,
): Promise<Timeline | null> {
  const names = (await archive.listTimelines(signal)).toReversed()
  for (const name of new Set([...names.filter((each) => each === status.timeline), ...names])) {
    const timeline = await scanTimeline(archive, name, { recentOnly: true, signal })
    if (timeline !== null) return timeline
  }
  return null
}

/**
 * Reads the header of the last backup file. Returns null if the file is unreadable, so that a
 * corrupt file does not prevent new backups.
 */
async function readLastHeader(
  { archive, log }: AgentContext,
  { name }: ArchiveFile,
  signal: AbortSignal,
): Promise<Header | null> {
  try {
    return await archive.readHeader(name, signal)
  } catch (error) {
    if (!isUnreadable(error) || error.code === 'WRONG_KEY') throw error
    log({ level: 'warn', type: 'backup-damaged', message: describe(error) })
    return null
  }
}

/**
 * Whether this is the cluster that wrote the timeline, rather than a copy created by disaster
 * recovery. A copy can have the same cluster ID and history, so this function also compares the
 * membership and revision.
 */
async function isSameCluster(
  { client, agent, now }: AgentContext,
  { heartbeat, last }: Timeline,
  comparison: HistoryComparison,
  signal: AbortSignal,
): Promise<boolean> {
  if (comparison === 'diverged') return false
  if (heartbeat !== null) {
    const voters = await fetchVoters(client, signal)
    const dropped = heartbeat.voters.filter((id) => !voters.includes(id))
    if (dropped.length > 0 && 2 * dropped.length >= heartbeat.voters.length) return false
  }
  if (comparison === 'continues') return true
  // Revisions are missing, because of either a compaction or a restore. If another agent's
  // heartbeat is still valid, assume that the original cluster is running and this cluster is a
  // restored copy.
  if (heartbeat?.agent !== agent && remainingMs(heartbeat, now()) > 0) return false
  return (await fetchPosition(client, signal)).revision - last.revision < RESTORE_JUMP
}

interface TimelineEnd {
  readonly timeline: Timeline
  readonly last: ArchiveFile
  readonly header: Header
}

async function resume(
  { archive }: AgentContext,
  status: BackupStatus,
  { timeline, last, header }: TimelineEnd,
  signal: AbortSignal,
): Promise<Position> {
  const full = timeline.fulls.at(-1)
  const savedUntil = Math.max(
    coveredUntil({ ...timeline, last }, header),
    status.revision === last.revision ? status.time : 0,
  )
  const position = { last, header, savedUntil, previousFull: full, snapshot: null }
  const broken = (damage: string): Position => ({ ...position, chain: null, damage })
  if (full === undefined || full.revision < status.fullRevision)
    return broken('the full backup is missing')
  if (last.revision < Math.max(status.revision, timeline.last.revision))
    return broken(`the file after revision ${last.revision} is missing`)
  if (status.timeline !== null && status.revision === 0 && status.problem !== null)
    return broken('the previous agent did not complete its full backup')
  const changes: ArchiveFile[] = []
  const range = { kind: 'changes', fromRevision: full.revision, signal } as const
  for await (const file of archive.listFiles(timeline.name, range))
    if (file.name <= last.name) changes.push(file)
  const isSizeKnown = full.bytes > REREAD_BYTES && full.bytes === status.fullBytes
  return { ...position, chain: { full, changes, isSizeKnown }, damage: null }
}

async function bridgeGap(
  context: AgentContext,
  { timeline, last, header }: TimelineEnd,
  signal: AbortSignal,
): Promise<Position> {
  const next = { timeline: timeline.name, header: { ...header, previous: last.name } }
  const position = await beginWithSnapshot(context, next, signal)
  const [from, to] = [last.revision + 1, position.last.revision - 1]
  const message = `the cluster has compacted its history before it was saved: revisions ${from} to ${to} cannot be restored`
  context.log({ level: 'warn', type: 'backup-gap', message, fields: { from, to } })
  return {
    ...position,
    header: trackClock(position.header, last.time, position.last.time),
    previousFull: timeline.fulls.at(-1),
  }
}

/**
 * Starts a new timeline. The lineage ID, which links a cluster to its archive, is saved in the
 * cluster before any files are written. Otherwise, after a crash, the next agent would not
 * recognise the files as this cluster's backups.
 */
async function beginTimeline(
  context: AgentContext,
  key: StatusKey,
  before: { readonly status: BackupStatus; readonly timeline: Timeline | null },
  signal: AbortSignal,
): Promise<Position> {
  const { client, archive, now } = context
  // Make the new timeline start after the previous timeline ended, even if this agent's clock is
  // slightly behind. The timeline in the status counts even if it has no files, because its first
  // upload may still be in flight.
  const earlier = [
    before.timeline ? Math.max(lastActiveTime(before.timeline), before.timeline.began) : 0,
    before.status.timeline === null ? 0 : parseTime(before.status.timeline),
  ].filter((time) => time - now() < MAX_CLOCK_SKEW_MS)
  const began = Math.max(now(), ...earlier.map((time) => time + 1))
  const timeline = formatTimeline(began, archive.platform.randomHex(4))
  const { clusterId } = await fetchPosition(client, signal)
  const lineage = before.status.lineage ?? archive.platform.randomHex(16)
  const origin: Origin = { lineage, parent: before.status.parent, clusterId }
  const empty = { lineage, timeline, to: archive.address, revision: 0, fullRevision: 0 }
  const witnesses = [await key.write({ ...before.status, ...empty }, signal)]
  const header = { origin, previous: null, witnesses, repeatedTimes: null, fullRevision: 0 }
  return await beginWithSnapshot(context, { timeline, header }, signal)
}

async function beginWithSnapshot(
  context: AgentContext,
  { timeline, ...next }: { readonly timeline: string; readonly header: Omit<Header, 'usersMark'> },
  signal: AbortSignal,
): Promise<Position> {
  // Read the auth fingerprint before taking the snapshot. If a user or role changes in between, the
  // next poll detects the change.
  const header = { ...next.header, usersMark: await fetchAuthFingerprint(context, signal) }
  const snapshot = await takeSnapshot(context, signal)
  const metadata = toFullMetadata(timeline, snapshot)
  const last = { ...metadata, name: formatName(metadata) }
  return {
    last,
    header,
    savedUntil: snapshot.savedUntil,
    snapshot,
    chain: null,
    damage: null,
    previousFull: undefined,
  }
}
