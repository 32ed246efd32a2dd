/**
 * The active agent's backup session. It ends when the agent loses leadership, the cluster is
 * restored, or revisions are compacted before they are backed up.
 */
import { EventEmitter, once } from 'node:events'
import type { LogEvent } from '@coracle/raft-core/log'
import { type ArchiveFile, parseTime } from '../archive/names.ts'
import { type Clock, sleepOrThrow, within } from '../base/clock.ts'
import { describe } from '../base/error.ts'
import { alongside, type Task, untilAborted } from '../base/tasks.ts'
import type { Batch } from '../follow/copy.ts'
import { Follower } from '../follow/follower.ts'
import { fetchRevision } from '../follow/source.ts'
import type { StartPoint } from './start-point.ts'
import { ChainManager } from './chain-manager.ts'
import { takeSnapshot, writeFull } from './full.ts'
import { compareHistory, HistoryError } from './history.ts'
import { Housekeeping } from './housekeeping.ts'
import { Journal } from './journal.ts'
import type { AgentContext } from './options.ts'
import { ProblemTracker } from './problems.ts'
import { FULL_REQUEST_KEY } from './request-full.ts'
import { fetchStatus, STATUS_KEY, type StatusKey } from './status.ts'
import { fetchAuthFingerprint } from './users.ts'

const SAVING = 'saving changes'
const FOLLOWING = 'watching the cluster'
/**
 * Delay between batches, which lets more writes accumulate. The delay is skipped if there is a
 * backlog. It can make a write's recorded timestamp late by up to this amount.
 */
const BATCH_DELAY_MS = 50
const BACKLOG_BYTES = 256 << 10
/**
 * Backing up a user or role change requires a snapshot. After each snapshot, wait 20 times as long
 * as it took. This limits snapshots to about 5% of the time.
 */
const SNAPSHOT_PAUSE_FACTOR = 20
/**
 * Maximum delay before retrying a snapshot, as a multiple of `intervalMs`. The delay is long
 * because failures can be expensive. For example, the disk may fill up near the end of every
 * download.
 */
const MAX_SNAPSHOT_BACKOFF = 60
/** Maximum time that a flush waits for the writes that were committed before it began. */
const CATCH_UP_MS = 500
/** Timeout for requests during shutdown, when the cluster may have lost its quorum. */
const SHUTDOWN_REQUEST_MS = 500
/**
 * To allow for slow networks, add this many round-trip times to the request timeout during
 * shutdown. The total is capped at `SLOW_LINK_MS`.
 */
const ROUND_TRIPS = 4
const SLOW_LINK_MS = 1_000
/** Options for a serializable read, which works without a quorum. */
const LOCAL = { serializable: true, metadata: { hasleader: 'false' } }
/**
 * Timeout for writing the final heartbeat. It is longer than the other timeouts, because archive
 * storage can be much slower than the cluster.
 */
const RELEASE_MS = 3_000
/** The agent is considered stalled if its periodic lease poll is overdue by this long. */
const STALL_MS = 5_000
/** The process is considered to have been paused if a timer fires this late. */
const PAUSE_MS = 1_000

/**
 * Backs up the cluster while this agent is the leader. Each task runs in its own loop, so that a
 * hung request in one task does not block the other tasks.
 */
export class Session {
  readonly #context: AgentContext
  /** The context for the background loops. See `#logLoopEvent`. */
  readonly #loopContext: AgentContext
  readonly #clock: Clock
  readonly #key: StatusKey
  readonly #journal: Journal
  readonly #follower: Follower
  readonly #problems: ProblemTracker
  readonly #events = new EventEmitter()
  readonly #startPoint: StartPoint
  readonly #chainManager: ChainManager
  readonly #housekeeping: Housekeeping
  /** True until the initial snapshot is uploaded. */
  #isUploading: boolean
  #isPublished = false
  /** The revision of the last status update, if it followed revisions that it does not cover. */
  #laggingStatusRevision = Infinity
  #hasPublishedFailure = false
  #hasUnsavedUsers = false
  #isReadingLastChanges = false
  #quorumWaitMs = SHUTDOWN_REQUEST_MS

  constructor(context: AgentContext, key: StatusKey, startPoint: StartPoint) {
    this.#context = context
    this.#loopContext = { ...context, log: (event) => this.#logLoopEvent(event) }
    this.#clock = context.clock
    this.#key = key
    this.#startPoint = startPoint
    this.#isUploading = startPoint.snapshot !== null
    const onChange = (): void => this.#invalidateStatus()
    this.#problems = new ProblemTracker(this.#loopContext, onChange)
    const chainManager = (this.#chainManager = new ChainManager(context, startPoint, onChange))
    const journal = (this.#journal = new Journal(context, startPoint, (file) =>
      chainManager.add(file),
    ))
    this.#housekeeping = new Housekeeping(
      this.#loopContext,
      { key, journal, chainManager },
      onChange,
    )
    this.#follower = new Follower(context, {
      fetchRevision: (signal) => this.#checkHistory(signal),
      fetchLeaseIds: () => Promise.resolve(journal.leases),
      apply: (batch, signal) => this.#take(batch, signal),
    })
  }

  /**
   * Runs the backup until this agent loses leadership, or the cluster's history diverges or is
   * compacted.
   *
   * Buffered changes are flushed before returning, because the cluster may no longer have them. The
   * `deadline` signal aborts that flush. Returns true if the cluster still had a quorum at the end.
   */
  async run(leading: AbortSignal, deadline: AbortSignal): Promise<boolean> {
    // Upload the snapshot in the background and start watching immediately. Otherwise, new
    // revisions could be compacted before the upload finishes.
    const uploading = this.#uploadSnapshot(deadline)
    const afterUpload =
      (loop: Task<never>): Task<never> =>
      (signal) =>
        uploading.then(() => loop(signal))
    const loops: readonly Task<never>[] = [
      (signal) => this.#watchLoop(signal),
      (signal) => this.#leasePollLoop(signal),
      (signal) => this.#authPollLoop(signal),
      (signal) => this.#flushLoop(signal),
      (signal) => this.#statusLoop(signal),
      afterUpload((signal) => this.#fullBackupLoop(signal)),
      afterUpload((signal) => this.#chainManager.verifyLoop(this.#problems, signal)),
      afterUpload((signal) => this.#housekeeping.run(signal)),
    ]
    let isConfirmed: boolean | undefined
    try {
      await alongside(loops, deadline, async (signal) => {
        await untilAborted(leading, signal)
        this.#isReadingLastChanges = true
        isConfirmed = await this.#readLastChanges(signal)
      })
    } finally {
      this.#isReadingLastChanges = false
      if (!this.#isUploading) await this.#save(deadline, isConfirmed)
    }
    await uploading
    if (this.#chainManager.damage !== null)
      this.#context.log({
        level: 'warn',
        type: 'backup-damaged',
        message: 'the agent stopped before it had repaired the archive; the next agent will retry',
      })
    // It is safe for this write to fail. Restores do not read the status, and the next agent will
    // update it.
    const isPublished = await this.#tryWithTimeout(
      'writing the last status',
      deadline,
      (timeout) => this.#publish(timeout),
      { ms: this.#quorumWaitMs, level: 'info' },
    )
    if (isPublished)
      await this.#tryWithTimeout(
        'writing the last heartbeat',
        deadline,
        (timeout) => this.#housekeeping.release(timeout),
        { ms: RELEASE_MS },
      )
    return isConfirmed || isPublished
  }

  /**
   * Reads the remaining changes from the connected member before shutdown. Returns true if a
   * linearizable read confirmed that no changes were missed.
   */
  async #readLastChanges(signal: AbortSignal): Promise<boolean> {
    const catchUp: Task<void> = async (timeout) => {
      const begun = this.#clock.now()
      const { revision } = await this.#context.client.range(STATUS_KEY, {
        ...LOCAL,
        signal: timeout,
      })
      this.#quorumWaitMs = Math.min(
        SHUTDOWN_REQUEST_MS + ROUND_TRIPS * (this.#clock.now() - begun),
        SLOW_LINK_MS,
      )
      await this.#follower.reached(revision, timeout)
    }
    const confirm: Task<void> = async (timeout) => {
      const begun = this.#context.now()
      await this.#follower.surveyLeases(timeout)
      this.#journal.confirm(begun, Infinity)
      await this.#saveUsers(timeout)
    }
    if (
      !(await this.#tryWithTimeout('reading the last changes', signal, catchUp, {
        ms: SLOW_LINK_MS,
      }))
    )
      return false
    // Log a failure at info level, because quorum loss is normal when the entire cluster is
    // shutting down.
    const isConfirmed = await this.#tryWithTimeout(
      'confirming the last changes with a quorum',
      signal,
      confirm,
      { ms: this.#quorumWaitMs, level: 'info' },
    )
    if (!isConfirmed && this.#hasUnsavedUsers)
      this.#context.log({
        level: 'warn',
        type: 'backup-failing',
        message:
          'the latest user or role change is not in the archive; the next agent will save it',
      })
    return isConfirmed
  }

  /**
   * The loops keep running while the last changes are read, and fail if the entire cluster is
   * shutting down. That is no cause for a warning: the shutdown steps warn if changes are missing.
   */
  #logLoopEvent(event: LogEvent): void {
    const isExpected = this.#isReadingLastChanges && event.type === 'backup-failing'
    this.#context.log(isExpected ? { ...event, level: 'info', type: 'backup-closing' } : event)
  }

  async #uploadSnapshot(signal: AbortSignal): Promise<void> {
    const { last, header, previousFull } = this.#startPoint
    await using snapshot = this.#startPoint.snapshot
    if (snapshot === null) return
    const destination = { timeline: last.timeline, header }
    await this.#replaceChain(() => writeFull(this.#context, snapshot, destination, signal))
    this.#isUploading = false
    if (previousFull !== undefined) this.#housekeeping.expire(previousFull)
  }

  async #replaceChain(saveFull: () => Promise<ArchiveFile>): Promise<void> {
    this.#journal.recordFull(await this.#chainManager.replace(saveFull))
  }

  #watchLoop(signal: AbortSignal): Promise<never> {
    return this.#problems.retry(FOLLOWING, signal, () =>
      this.#follower.run(signal).finally(() => this.#journal.markLagging()),
    )
  }

  /**
   * Buffers a batch, then pauses briefly so that the next batch is larger. Recording each write
   * separately would be too expensive.
   */
  async #take(batch: Batch, signal: AbortSignal): Promise<void> {
    for (const {
      number,
      events: [event],
    } of batch.revisions ?? [])
      if (event?.kv && FULL_REQUEST_KEY.equals(event.kv.key)) this.#chainManager.requestFull(number)
    await this.#journal.apply(batch, signal)
    this.#refreshLaggingStatus()
    const bytes = batch.revisions?.reduce((sum, revision) => sum + revision.bytes, 0) ?? Infinity
    if (bytes < BACKLOG_BYTES)
      await sleepOrThrow(
        this.#clock,
        Math.min(BATCH_DELAY_MS, this.#context.intervalMs / 10),
        signal,
      )
  }

  /**
   * Checks that the cluster's history still matches the backup, and returns the last buffered
   * revision. The cluster may have been restored while the watch was disconnected.
   */
  async #checkHistory(signal: AbortSignal): Promise<number> {
    const { header, revision } = this.#journal
    const comparison = await compareHistory(this.#context.client, { ...header, revision }, signal)
    if (comparison !== 'continues') throw new HistoryError(comparison)
    return revision
  }

  async #leasePollLoop(signal: AbortSignal): Promise<never> {
    const { intervalMs, now } = this.#context
    for (;;) {
      const begun = now()
      await this.#problems.retry('listing leases', signal, () =>
        this.#follower.surveyLeases(signal),
      )
      // Poll twice per backup interval. This reduces the backup delay for lease changes, which must
      // wait for both a poll and a flush.
      const pauseMs = Math.max(intervalMs / 2, this.#follower.surveyPauseMs)
      this.#journal.confirm(begun, now() + 2 * pauseMs + STALL_MS)
      this.#journal.expectTimer(this.#clock.now() + pauseMs + PAUSE_MS)
      this.#problems.clear(FOLLOWING)
      await sleepOrThrow(this.#clock, pauseMs, signal)
      this.#journal.expectTimer(Infinity)
    }
  }

  async #authPollLoop(signal: AbortSignal): Promise<never> {
    const { intervalMs } = this.#context
    for (;;) {
      const busyMs = await this.#problems.retry(
        'reading users',
        signal,
        () => this.#saveUsers(signal),
        MAX_SNAPSHOT_BACKOFF,
      )
      await sleepOrThrow(
        this.#clock,
        Math.max(intervalMs / 2, SNAPSHOT_PAUSE_FACTOR * busyMs),
        signal,
      )
    }
  }

  /**
   * Backs up users and roles if they have changed, by reading them from a snapshot. Returns how
   * long the snapshot took in milliseconds, or 0 if nothing changed.
   */
  async #saveUsers(signal: AbortSignal): Promise<number> {
    const mark = await fetchAuthFingerprint(this.#context, signal)
    this.#hasUnsavedUsers = mark !== this.#journal.header.usersMark
    if (!this.#hasUnsavedUsers) return 0
    const begun = this.#clock.now()
    await using snapshot = await takeSnapshot(this.#context, signal)
    const busyMs = this.#clock.now() - begun
    await this.#follower.reached(snapshot.contents.revision, signal)
    // Check that the cluster was not restored in the meantime. If it was, the snapshot's users and
    // roles belong to a different timeline.
    await this.#checkHistory(signal)
    this.#journal.recordUsers(snapshot.contents.auth, mark)
    this.#hasUnsavedUsers = false
    return busyMs
  }

  /** Flushes once per interval. The first change after an idle period is flushed immediately. */
  async #flushLoop(signal: AbortSignal): Promise<never> {
    // Change files cannot be restored until the full backup is uploaded. Until then, flush only
    // when the buffer is full.
    while (this.#isUploading)
      if (
        await within(this.#clock, BATCH_DELAY_MS, signal, (timeout) =>
          this.#journal.untilFull(timeout),
        )
      )
        await this.#flush(signal)
    for (;;) {
      await this.#journal.untilDirty(signal)
      const begun = this.#clock.now()
      await this.#flush(signal)
      const restMs = this.#context.intervalMs - (this.#clock.now() - begun)
      await within(this.#clock, restMs, signal, (resting) => this.#journal.untilFull(resting))
    }
  }

  async #flush(signal: AbortSignal): Promise<void> {
    if (!this.#journal.isLagging) await this.#catchUp(signal)
    await this.#save(signal)
  }

  /**
   * Waits briefly for all committed writes, so that the next file covers the present time. If they
   * do not arrive in time, the agent has a backlog.
   */
  async #catchUp(signal: AbortSignal): Promise<void> {
    const wait: Task<void> = async (timeout) => {
      const begun = this.#context.now()
      await this.#follower.reached(await fetchRevision(this.#context, timeout), timeout)
      this.#journal.markReceived(begun)
    }
    // After a failure, the file covers an earlier time. Other tasks report the outage.
    const isTimedOut = await within(this.#clock, CATCH_UP_MS, signal, wait).then(
      (isDone) => !isDone,
      () => false,
    )
    if (isTimedOut) this.#journal.markBacklog()
  }

  async #save(signal: AbortSignal, hasQuorum = true): Promise<void> {
    const save = this.#problems.watch(SAVING, async () =>
      this.#journal.save(signal, await this.#fetchEndTime(signal, hasQuorum)),
    )
    await this.#problems.retry(SAVING, signal, save)
    this.#invalidateStatus()
  }

  /**
   * Returns the start time of the timeline that replaced this session's timeline, or Infinity if it
   * has not been replaced. This session must not write files dated after that time. Overlapping
   * timelines would be reported as two clusters sharing one archive.
   */
  async #fetchEndTime(signal: AbortSignal, hasQuorum: boolean): Promise<number> {
    let endTime = Infinity
    const fetch: Task<void> = async (timeout) => {
      const { status } = await fetchStatus(this.#context.client, {
        ...(!hasQuorum && LOCAL),
        signal: timeout,
      })
      if (status?.timeline && status.timeline > this.#journal.last.timeline)
        endTime = parseTime(status.timeline)
    }
    // Ignore errors, so that changes are still flushed when the cluster is unreachable. Other tasks
    // report the outage.
    await Promise.allSettled([within(this.#clock, SHUTDOWN_REQUEST_MS, signal, fetch)])
    return endTime
  }

  async #fullBackupLoop(signal: AbortSignal): Promise<never> {
    const chainManager = this.#chainManager
    const request = await this.#problems.retry('reading backup requests', signal, () =>
      this.#context.client.get(FULL_REQUEST_KEY, { signal }),
    )
    chainManager.requestFull(request?.modRevision ?? 0)
    for (;;) {
      await chainManager.untilFullIsDue(signal)
      // `previous` is undefined if the last backup is corrupt. Expired files are then kept, because
      // they may be the only intact backups.
      const previous = chainManager.chain?.full
      await this.#replaceChain(() => this.#saveFull(signal))
      if (previous !== undefined) this.#housekeeping.expire(previous)
    }
  }

  async #saveFull(signal: AbortSignal): Promise<ArchiveFile> {
    const retry = <Result>(task: Task<Result>): Promise<Result> =>
      this.#problems.retry('taking a full backup', signal, task, MAX_SNAPSHOT_BACKOFF)
    const journal = this.#journal
    await using snapshot = await retry(() => takeSnapshot(this.#context, signal))
    // Save all changes up to the snapshot's revision before uploading the snapshot. After a crash,
    // the next agent resumes from the newest file, so earlier unsaved revisions would be skipped.
    await this.#follower.reached(snapshot.contents.revision, signal)
    await retry(() => this.#checkHistory(signal))
    await this.#flush(signal)
    const destination = { timeline: journal.last.timeline, header: journal.header }
    return await retry(() => writeFull(this.#context, snapshot, destination, signal))
  }

  async #statusLoop(signal: AbortSignal): Promise<never> {
    // Use a separate error tracker that only logs. The main tracker publishes errors in the status
    // key, which is impossible if writing that key fails.
    const problems = new ProblemTracker(this.#loopContext, () => {})
    for (;;) {
      if (this.#isPublished) await once(this.#events, 'outdated', { signal })
      await problems.retry('writing the status', signal, () => this.#publish(signal))
    }
  }

  async #publish(signal: AbortSignal): Promise<void> {
    const { header, last, savedUntil, coveredRevision } = this.#journal
    const { chain, damage, intactTime, gapTime } = this.#chainManager
    const { conflict, warnings } = this.#housekeeping
    const [failure = null] = this.#problems.all
    this.#isPublished = true
    // Do not publish a healthy status until the full backup is uploaded and verified.
    if (!chain?.isSizeKnown && (failure ?? damage) === null && !this.#hasPublishedFailure) return
    const verified = chain?.isSizeKnown ? chain.full : null
    this.#hasPublishedFailure ||= failure !== null
    const status = {
      lineage: header.origin.lineage,
      timeline: last.timeline,
      parent: header.origin.parent,
      to: this.#context.archive.address,
      revision: verified ? last.revision : 0,
      coveredRevision: verified ? coveredRevision : 0,
      fullRevision: verified?.revision ?? 0,
      fullBytes: verified?.bytes,
      time: verified ? savedUntil : Math.min(intactTime, savedUntil),
      gapTime,
      problem: failure ?? damage ?? conflict,
      failingAgent: failure === null ? undefined : this.#key.token,
      warnings: warnings.length > 0 ? warnings : undefined,
    }
    const [, revision] = await this.#key.write(status, signal)
    this.#laggingStatusRevision = revision > coveredRevision + 1 ? revision : Infinity
    this.#refreshLaggingStatus()
  }

  /**
   * Publishes the status again if the revisions that it did not cover turn out to be status
   * updates. They trigger no flush, so an idle cluster's reported age would grow indefinitely.
   */
  #refreshLaggingStatus(): void {
    if (this.#journal.coveredRevision >= this.#laggingStatusRevision) this.#invalidateStatus()
  }

  #invalidateStatus(): void {
    this.#isPublished = false
    this.#laggingStatusRevision = Infinity
    this.#events.emit('outdated')
  }

  /**
   * Runs a shutdown task with a timeout, and returns whether it succeeded. Failures are only
   * logged, because the next agent completes any unfinished work.
   */
  async #tryWithTimeout(
    what: string,
    signal: AbortSignal,
    task: Task<void>,
    { ms, level = 'warn' }: { readonly ms: number; readonly level?: 'info' | 'warn' },
  ): Promise<boolean> {
    const failure = await within(this.#clock, ms, signal, task).then(
      (isDone) => (isDone ? null : 'timed out'),
      describe,
    )
    if (failure === null) return true
    this.#context.log({
      level,
      type: level === 'warn' ? 'backup-failing' : 'backup-closing',
      message: `${what} failed: ${failure}`,
    })
    return false
  }
}
