/** Determines where an agent resumes: after the last file, after a gap, or in a new timeline. */
import { randomBytes } from 'node:crypto'
import type { BackupStatus } from '@coracle/etcd-protocol'
import { type Header, type Origin, trackClock } from '../archive/archive.ts'
import { remainingMs } from '../archive/heartbeat.ts'
import { type ArchiveFile, formatName, formatTimeline } from '../archive/names.ts'
import { lastActiveTime, readOrigin, scanTimeline, type Timeline } from '../archive/timelines.ts'
import { BackupError, describe, isUnreadable } from '../base/error.ts'
import type { ChainFiles } from './chain.ts'
import { type TakenSnapshot, takeSnapshot, toFullFacts } from './full.ts'
import { compareHistory, fetchPosition, fetchVoters, type HistoryComparison } from './history.ts'
import type { AgentContext } from './options.ts'
import type { StatusKey } from './status.ts'
import { fetchUsersMark } from './users.ts'

/** A session's starting point. Exactly one of `chain`, `damage` and `snapshot` is set. */
export interface StartPoint {
  readonly last: Omit<ArchiveFile, 'bytes'>
  readonly header: Header
  /** All writes made before this time are in the archive. */
  readonly savedUntil: number
  readonly chain: ChainFiles | null
  /** Why the existing backup cannot be restored, if it is unusable. */
  readonly damage: string | null
  /**
   * A new snapshot. The session must upload it as the file described by `last`, and then dispose
   * it.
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
 * A revision jump this large is treated as a restore. A false positive only starts an extra
 * timeline.
 */
const RESTORE_JUMP = 1_000_000
const MAX_CLOCK_SKEW_MS = 300_000
/** Full backups up to this size are re-verified on every start, even if their size matches. */
const REREAD_BYTES = 16 << 20

/**
 * Rejects with `OTHER_CLUSTER`, without writing anything, if the archive belongs to another
 * cluster.
 */
export async function begin(
  runner: AgentContext,
  key: StatusKey,
  signal: AbortSignal,
): Promise<StartPoint> {
  const { client, archive, now } = runner
  const status = await key.read(signal)
  const timeline = await findTimeline(runner, status, signal)
  const times = { intactTime: status.time, gapTime: noteLoss(runner, status, timeline) }
  if (timeline === null)
    return { ...(await beginTimeline(runner, key, { status, timeline }, signal)), ...times }
  const isOwn = timeline.name === status.timeline
  const last = timeline.spans.at(-1)?.last ?? timeline.last
  const header = await readLastHeader(runner, last, signal)
  const verdict = header && (await compareHistory(client, { ...header, ...last }, signal))
  const origin = header?.origin ?? (await readOrigin(archive, timeline, signal))
  // If the backup status key was deleted, take the cluster's identity from the archive, provided
  // that their histories match.
  const lineage = status.lineage ?? (verdict === 'diverged' ? null : header?.origin.lineage) ?? null
  if (lineage === null && header === null)
    throw new BackupError(
      'DAMAGED',
      `${last.name} is unreadable, so ${archive.address} may belong to another cluster: remove that file, or back up to another location`,
    )
  if (origin !== null && lineage !== origin.lineage)
    throw new BackupError(
      'OTHER_CLUSTER',
      `${archive.address} has the backups of another cluster, and is unchanged: restore from it, or back up to another location`,
    )
  if (isOwn && (header === null || verdict === 'compacted')) times.gapTime = now()
  if (header && verdict && (await isSameCluster(runner, timeline, verdict, signal))) {
    const end = { timeline, last, header }
    if (verdict === 'continues' && (isOwn || status.lineage === null))
      return { ...(await resume(runner, status, end, signal)), ...times }
    if (isOwn) return { ...(await bridgeGap(runner, end, signal)), ...times }
  }
  const parent = isOwn ? { timeline: timeline.name, revision: status.revision } : status.parent
  const before = { status: { ...status, lineage, parent }, timeline }
  return { ...(await beginTimeline(runner, key, before, signal)), ...times }
}

/**
 * Returns the time of the latest gap in the backup. That is the current time if this cluster's
 * timeline has disappeared from the archive.
 */
function noteLoss(runner: AgentContext, status: BackupStatus, found: Timeline | null): number {
  const { archive, log, now } = runner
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

/** Returns null if the file is unreadable, so that one bad file cannot block future backups. */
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
 * Returns false for a cluster created by disaster recovery. Such a cluster has the same ID and
 * history as the original, which may still be running.
 */
async function isSameCluster(
  { client, agent, now }: AgentContext,
  { heartbeat, last }: Timeline,
  verdict: HistoryComparison,
  signal: AbortSignal,
): Promise<boolean> {
  if (verdict === 'diverged') return false
  if (heartbeat !== null) {
    const voters = await fetchVoters(client, signal)
    const dropped = heartbeat.voters.filter((id) => !voters.includes(id))
    if (dropped.length > 0 && 2 * dropped.length >= heartbeat.voters.length) return false
  }
  if (verdict === 'continues') return true
  // If another agent is still writing heartbeats, the original cluster is alive. The skipped
  // revisions then result from a recovery, not from compaction.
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
  const savedUntil = Math.max(last.time, status.revision === last.revision ? status.time : 0)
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
  runner: AgentContext,
  { timeline, last, header }: TimelineEnd,
  signal: AbortSignal,
): Promise<Position> {
  const next = { timeline: timeline.name, header: { ...header, previous: last.name } }
  const position = await beginWithSnapshot(runner, next, signal)
  const [from, to] = [last.revision + 1, position.last.revision - 1]
  const message = `the cluster has compacted its history before it was saved: revisions ${from} to ${to} cannot be restored`
  runner.log({ level: 'warn', type: 'backup-gap', message, fields: { from, to } })
  return {
    ...position,
    header: trackClock(position.header, last.time, position.last.time),
    previousFull: timeline.fulls.at(-1),
  }
}

/**
 * Starts a new timeline. The ID that links the cluster to its archive (`lineage`) is stored in the
 * cluster first. Otherwise the next agent could mistake the files for another cluster's.
 */
async function beginTimeline(
  runner: AgentContext,
  key: StatusKey,
  before: { readonly status: BackupStatus; readonly timeline: Timeline | null },
  signal: AbortSignal,
): Promise<Position> {
  const { client, archive, now } = runner
  // Compensate for clock skew so that the new timeline does not appear to overlap the previous one.
  const ended = before.timeline
    ? Math.max(lastActiveTime(before.timeline), before.timeline.began)
    : 0
  const began = ended - now() < MAX_CLOCK_SKEW_MS ? Math.max(now(), ended + 1) : now()
  const timeline = formatTimeline(began, randomBytes(4).toString('hex'))
  const { clusterId } = await fetchPosition(client, signal)
  const lineage = before.status.lineage ?? randomBytes(16).toString('hex')
  const origin: Origin = { lineage, parent: before.status.parent, clusterId }
  const empty = { lineage, timeline, to: archive.address, revision: 0, fullRevision: 0 }
  const witnesses = [await key.write({ ...before.status, ...empty }, signal)]
  const header = { origin, previous: null, witnesses, repeatedTimes: null }
  return await beginWithSnapshot(runner, { timeline, header }, signal)
}

async function beginWithSnapshot(
  runner: AgentContext,
  { timeline, ...next }: { readonly timeline: string; readonly header: Omit<Header, 'usersMark'> },
  signal: AbortSignal,
): Promise<Position> {
  // Read the auth fingerprint first, so that changes during the snapshot are detected.
  const header = { ...next.header, usersMark: await fetchUsersMark(runner, signal) }
  const snapshot = await takeSnapshot(runner, signal)
  const facts = toFullFacts(timeline, snapshot)
  const last = { ...facts, name: formatName(facts) }
  return {
    last,
    header,
    savedUntil: last.time,
    snapshot,
    chain: null,
    damage: null,
    previousFull: undefined,
  }
}
