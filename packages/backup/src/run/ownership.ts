/**
 * Writes heartbeats to show that this cluster owns its timeline, and detects other clusters that
 * write to the same archive.
 */
import {
  type Heartbeat,
  isShared,
  markShared,
  readHeartbeat,
  writeHeartbeat,
} from '../archive/heartbeat.ts'
import { type ArchiveFile, heartbeatName, parseTime } from '../archive/names.ts'
import { isActiveAfter } from '../archive/timelines.ts'
import { describe, isForbidden } from '../base/error.ts'
import { fetchVoters, HistoryError } from './history.ts'
import type { Journal } from './journal.ts'
import type { AgentContext } from './options.ts'
import type { StatusKey } from './status.ts'

/** Extra heartbeat TTL to allow for slow requests. */
const SLACK_MS = 2_000

export class Ownership {
  readonly #context: AgentContext
  readonly #key: StatusKey
  readonly #journal: Journal
  readonly #timeline: string
  readonly #ttlMs: number
  /**
   * The last revision seen in each of the other timelines. Later checks skip the files before that
   * revision.
   */
  readonly #lastRevisions = new Map<string, number>()
  /** When this session wrote its first heartbeat, on the monotonic clock. */
  #claimedAtMs: number | null = null
  /**
   * The last delayed heartbeat seen from a previous agent. Such a write can arrive after failover
   * and overwrite this agent's heartbeat.
   */
  #delayed: Heartbeat | null = null
  /** Whether the bucket rejected the last attempt to overwrite the heartbeat. */
  #isOverwriteRejected = false

  constructor(context: AgentContext, key: StatusKey, journal: Journal) {
    this.#context = context
    this.#key = key
    this.#journal = journal
    this.#timeline = journal.last.timeline
    this.#ttlMs = 2 * context.verifyIntervalMs + SLACK_MS
  }

  /**
   * Renews the heartbeat. Rejects with a HistoryError if a clone of the cluster is writing to the
   * same timeline.
   */
  async renew(
    { fullRevision, isLast }: { readonly fullRevision: number; readonly isLast: boolean },
    signal: AbortSignal,
  ): Promise<void> {
    const { archive, client, agent, now, clock } = this.#context
    const timeline = this.#timeline
    const wasShared = await isShared(archive, timeline, signal)
    const stored = await readHeartbeat(archive, timeline, signal)
    const time = now()
    await this.#key.checkHeld(signal)
    const storedMs = stored === null ? 0 : (stored.keepMs ?? Infinity)
    if (wasShared || (stored !== null && this.#isForeign(stored))) {
      // Two clusters have written conflicting files to this timeline. Mark it as shared, so that
      // each cluster starts a new timeline.
      if (!wasShared) await markShared(archive, { timeline, header: this.#journal.header }, signal)
      await this.#key.leaveTimeline(signal)
      throw new HistoryError('shared')
    }
    const claimedAtMs = this.#claimedAtMs ?? clock.now()
    // Wait two heartbeat TTLs before shortening the retention period. That allows time to detect
    // whether this cluster is a clone, which must not delete the original cluster's backups.
    const isOwner =
      storedMs <= this.#context.keepMs ||
      (clock.now() - claimedAtMs > 2 * this.#ttlMs && !(await this.findConflict(signal)))
    const keepMs = isOwner ? this.#context.keepMs : storedMs
    const { header, last, savedUntil } = this.#journal
    const heartbeat: Heartbeat = {
      agent,
      token: this.#key.token,
      time,
      ttlMs: isLast ? 0 : this.#ttlMs,
      revision: last.revision,
      savedUntil,
      fullRevision,
      keepMs: keepMs === Infinity ? null : keepMs,
      voters: await fetchVoters(client, signal),
    }
    try {
      await writeHeartbeat(archive, { timeline, header }, heartbeat, signal)
    } catch (error) {
      if (stored === null || !isForbidden(error)) throw error
      return this.#writeCoverageFile(error)
    }
    this.#isOverwriteRejected = false
    this.#claimedAtMs = claimedAtMs
  }

  /**
   * Returns an error message if another cluster has written to the archive since this timeline
   * started. Otherwise returns null.
   */
  async findConflict(signal: AbortSignal): Promise<string | null> {
    const { archive } = this.#context
    const own = this.#timeline
    for (const other of await archive.listTimelines(signal))
      if (other !== own && (await this.#isConcurrent(other, signal)))
        return `two clusters have written to ${archive.address}: this one to timeline ${own}, and another to ${other}. A restore must name its timeline. Give each cluster its own archive, and move the timeline that does not belong here`
    return null
  }

  /**
   * Writes a change file instead of a heartbeat, for a bucket that forbids overwrites. If the bucket
   * rejects new files too, the failed flush is reported as a problem.
   */
  #writeCoverageFile(error: unknown): void {
    this.#journal.recordCoverage()
    if (this.#isOverwriteRejected) return
    this.#isOverwriteRejected = true
    const message = `the heartbeat file cannot be overwritten (${describe(error)}), so the agent writes an empty change file instead. Until ${heartbeatName(this.#timeline)} can be overwritten, the stored retention period cannot change, and a copy of this cluster that writes to the same timeline is not detected`
    this.#context.log({ level: 'warn', type: 'backup-immutable', message })
  }

  /**
   * Whether the stored heartbeat was written by another cluster. A single heartbeat from a previous
   * agent does not count, because that write may have been in flight during failover.
   */
  #isForeign(stored: Heartbeat): boolean {
    if (this.#claimedAtMs === null || stored.agent === this.#context.agent) return false
    if (stored.token >= this.#key.token) return true
    if (stored.token === this.#delayed?.token) return stored.time !== this.#delayed.time
    this.#delayed = stored
    return false
  }

  async #isConcurrent(other: string, signal: AbortSignal): Promise<boolean> {
    const { archive } = this.#context
    const heartbeat = await readHeartbeat(archive, other, signal)
    // Check the timestamps of the backup files as well, because release 0.4 does not write
    // heartbeats.
    const fromRevision = this.#lastRevisions.get(other) ?? heartbeat?.fullRevision ?? 0
    let last: ArchiveFile | undefined
    for await (const file of archive.listFiles(other, { fromRevision, signal })) last = file
    this.#lastRevisions.set(other, last?.revision ?? 0)
    if (last === undefined) return false
    if (other > this.#timeline) return true
    return await isActiveAfter({ archive, signal }, { last, heartbeat }, parseTime(this.#timeline))
  }
}
