/** Where a runner goes on: after the last file, after a gap, or in a new timeline. */
import { randomBytes } from 'node:crypto'
import type { BackupStatus } from '@coracle/etcd-protocol'
import type { Header, Origin } from '../archive/archive.ts'
import { type ArchiveFile, formatTimeline, nameBefore } from '../archive/names.ts'
import { findSpans, sumBytes, type Timeline } from '../archive/timelines.ts'
import { BackupError, describe } from '../base/error.ts'
import { takeSnapshot, writeFull } from './full.ts'
import { compareHistory, fetchPosition } from './history.ts'
import type { Runner } from './options.ts'
import type { StatusKey } from './status.ts'
import { fetchUsersMark } from './users.ts'

/** The end of an unbroken chain that the cluster continues. */
export interface Beginning {
  readonly last: ArchiveFile
  readonly header: Header
  /** The newest full backup, and the size of the changes after it. */
  readonly full: ArchiveFile
  readonly changeBytes: number
  readonly gapTime: number
}

/** Rejects with `OTHER_CLUSTER` before it writes anything. */
export async function begin(
  runner: Runner,
  key: StatusKey,
  signal: AbortSignal,
): Promise<Beginning> {
  const { client, archive, log, now } = runner
  const status = await key.read(signal)
  const timeline = await findTimeline(runner, status, signal)
  const gapTime = noteLoss(runner, status, timeline)
  if (timeline === undefined)
    return { ...(await beginTimeline(runner, key, status, signal)), gapTime }
  const last = findSpans(timeline).at(-1)?.last ?? timeline.last
  const header = await archive.readHeader(last.name, signal).catch((error: unknown) => {
    // One damaged file must not end all backups.
    if ((error as BackupError).code !== 'DAMAGED' || timeline.name !== status.timeline) throw error
    log({ level: 'warn', type: 'backup-damaged', message: describe(error) })
    return null
  })
  const verdict = header && (await compareHistory(client, { ...header, ...last }, signal))
  // Without its status, which a wrong `del` may have taken, a cluster is known by its history.
  const lineage = status.lineage ?? (verdict === 'diverged' ? null : header?.origin.lineage)
  if (header !== null && lineage !== header.origin.lineage)
    throw new BackupError(
      'OTHER_CLUSTER',
      `${archive.address} has the backups of another cluster, and is unchanged: restore from it, or back up to another place`,
    )
  const full = timeline.fulls.at(-1)
  const isOwn = timeline.name === status.timeline
  if (header && full && verdict === 'continues' && (isOwn || status.lineage === null)) {
    const changeBytes = sumBytes(timeline.changes.filter(({ after }) => after >= full.revision))
    return { last, header, full, changeBytes, gapTime: status.gapTime }
  }
  if (header && verdict === 'compacted' && isOwn) {
    const next = { timeline: timeline.name, header: { ...header, previous: last.name } }
    const beginning = await beginWithFull(runner, next, signal)
    const [from, to] = [last.revision + 1, beginning.full.revision - 1]
    const message = `the cluster has compacted its history before it was saved: revisions ${from} to ${to} cannot be restored`
    log({ level: 'warn', type: 'backup-gap', message, fields: { from, to } })
    return { ...beginning, gapTime: now() }
  }
  const branched = { timeline: timeline.name, revision: status.revision }
  const parent = isOwn ? branched : status.parent
  const before = { ...status, lineage: lineage ?? null, parent }
  return { ...(await beginTimeline(runner, key, before, signal)), gapTime }
}

/** The present time if the archive lacks what was saved at its address, and otherwise 0. */
function noteLoss(runner: Runner, status: BackupStatus, found: Timeline | undefined): number {
  const { archive, log, now } = runner
  if (status.to !== archive.address || status.revision === 0 || found?.name === status.timeline)
    return 0
  const message = `${archive.address} lacks timeline ${status.timeline}, which was saved there: it was deleted, or the runners do not share this directory`
  log({ level: 'warn', type: 'backup-gap', message })
  return now()
}

/** The timeline that the status names, or else the newest. Of the first, only recent files may be listed. */
async function findTimeline(
  { archive }: Runner,
  { timeline, fullRevision }: BackupStatus,
  signal: AbortSignal,
): Promise<Timeline | undefined> {
  const isOwn = ({ name }: Timeline): boolean => name === timeline
  if (timeline !== null) {
    const recent = await archive.list(signal, nameBefore(timeline, fullRevision))
    const own = recent.timelines.find(isOwn)
    if (own !== undefined && own.fulls.length > 0) return own
  }
  const { timelines } = await archive.list(signal)
  return timelines.find(isOwn) ?? timelines.at(-1)
}

/** The cluster learns its lineage first, or the next runner would take these files for those of another. */
async function beginTimeline(
  runner: Runner,
  key: StatusKey,
  before: BackupStatus,
  signal: AbortSignal,
): Promise<Omit<Beginning, 'gapTime'>> {
  const { client, archive, log, now } = runner
  const timeline = formatTimeline(now(), randomBytes(4).toString('hex'))
  const { clusterId } = await fetchPosition(client, signal)
  const { parent } = before
  const lineage = before.lineage ?? randomBytes(16).toString('hex')
  const origin: Origin = { lineage, parent, clusterId }
  const status = { ...before, lineage, timeline, to: archive.address, revision: 0, fullRevision: 0 }
  const witnesses = [await key.write(status, signal)]
  const header = { origin, previous: null, witnesses }
  const beginning = await beginWithFull(runner, { timeline, header }, signal)
  const after = parent && `, after revision ${parent.revision} of ${parent.timeline}`
  const message = `began timeline ${timeline}${after ?? ''}`
  log({ level: 'info', type: 'backup-timeline', message, fields: { timeline } })
  return beginning
}

async function beginWithFull(
  runner: Runner,
  { timeline, ...next }: { readonly timeline: string; readonly header: Omit<Header, 'usersMark'> },
  signal: AbortSignal,
): Promise<Omit<Beginning, 'gapTime'>> {
  // The mark comes first, so that a change during the snapshot is noticed.
  const header = { ...next.header, usersMark: await fetchUsersMark(runner, signal) }
  await using snapshot = await takeSnapshot(runner, signal)
  const full = await writeFull(runner, snapshot, { timeline, header }, signal)
  return { last: full, header, full, changeBytes: 0 }
}
