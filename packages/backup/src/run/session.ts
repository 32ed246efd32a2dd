/**
 * The active agent's backup session. It ends when the agent loses leadership, the cluster is
 * restored, or revisions are compacted before they are backed up.
 */
import { EventEmitter, once } from 'node:events'
import { type ArchiveFile, parseTime } from '../archive/names.ts'
import { describe } from '../base/error.ts'
import { alongside, sleep, type Task, untilAborted, within } from '../base/tasks.ts'
import type { Batch } from '../follow/copy.ts'
import { Follower } from '../follow/follower.ts'
import type { StartPoint } from './start-point.ts'
import { ChainManager } from './chain-manager.ts'
import { takeSnapshot, writeFull } from './full.ts'
import { compareHistory, HistoryError } from './history.ts'
import { Housekeeping } from './housekeeping.ts'
import { Journal } from './journal.ts'
import type { AgentContext } from './options.ts'
import { Problems } from './problems.ts'
import { FULL_REQUEST_KEY } from './request-full.ts'
import { fetchStatus, STATUS_KEY, type StatusKey } from './status.ts'
import { fetchUsersMark } from './users.ts'

const SAVING = 'saving changes'
const FOLLOWING = 'following the cluster'
/**
 * How long to wait for more writes to batch, unless there is a backlog. A write's recorded
 * timestamp can be late by this much.
 */
const GATHER_MS = 50
const BACKLOG_BYTES = 256 << 10
/**
 * An auth change requires a snapshot. Pause for this multiple of its duration, so that snapshots
 * take about 5% of the time.
 */
const IDLE_PER_SNAPSHOT = 20
/**
 * Maximum retry delay for snapshots, in backup intervals. It is long because a snapshot can
 * repeatedly fail near the end, for example if the temporary directory is too small.
 */
const INTERVALS_PER_SNAPSHOT = 60
/** Timeout for requests during shutdown, when the cluster may have lost its quorum. */
const SHUTDOWN_REQUEST_MS = 500
/** The shutdown timeout is extended by this many round trips, up to `SLOW_LINK_MS`. */
const ROUND_TRIPS = 4
const SLOW_LINK_MS = 1_000
/** A read that needs no quorum. */
const LOCAL = { serializable: true, metadata: { hasleader: 'false' } }
/** Timeout for the final heartbeat. Archive latency can be much higher than cluster latency. */
const RELEASE_MS = 3_000
/** The agent is considered stalled if its periodic lease poll is overdue by this long. */
const STALL_MS = 5_000

/**
 * Each `keep…` method runs as an independent loop, so a hung cluster or archive request does not
 * block the others.
 */
export class Session {
  readonly #runner: AgentContext
  readonly #key: StatusKey
  readonly #journal: Journal
  readonly #follower: Follower
  readonly #problems: Problems
  readonly #events = new EventEmitter()
  readonly #beginning: StartPoint
  readonly #keeper: ChainManager
  readonly #housekeeping: Housekeeping
  /** True until the initial snapshot is uploaded. */
  #isUploading: boolean
  #isPublished = false
  #hasPublishedFailure = false
  #hasUnsavedUsers = false
  #quorumWaitMs = SHUTDOWN_REQUEST_MS

  constructor(runner: AgentContext, key: StatusKey, beginning: StartPoint) {
    this.#runner = runner
    this.#key = key
    this.#beginning = beginning
    this.#isUploading = beginning.snapshot !== null
    const onChange = (): void => this.#outdateStatus()
    this.#problems = new Problems(runner, onChange)
    const keeper = (this.#keeper = new ChainManager(runner, beginning, onChange))
    const journal = (this.#journal = new Journal(runner, beginning, (file) => keeper.add(file)))
    this.#housekeeping = new Housekeeping(runner, { key, journal, keeper }, onChange)
    this.#follower = new Follower(runner, {
      fetchRevision: (signal) => this.#checkHistory(signal),
      fetchLeaseIds: () => Promise.resolve(journal.leases),
      apply: (batch, signal) => this.#take(batch, signal),
    })
  }

  /**
   * Runs until `leading` aborts or the cluster's history can no longer be followed. Buffered
   * changes may be the only surviving copy, so they are then flushed. `cutOff` aborts that flush.
   * Returns whether the cluster still had a quorum.
   */
  async run(leading: AbortSignal, cutOff: AbortSignal): Promise<boolean> {
    // Replicate changes during the upload, because they could be compacted before it finishes.
    const uploading = this.#uploadSnapshot(cutOff)
    const afterUpload =
      (loop: Task<never>): Task<never> =>
      (signal) =>
        uploading.then(() => loop(signal))
    const loops: readonly Task<never>[] = [
      (signal) => this.#keepFollowing(signal),
      (signal) => this.#keepSurveying(signal),
      (signal) => this.#keepUsers(signal),
      (signal) => this.#keepSaving(signal),
      (signal) => this.#keepPublishing(signal),
      afterUpload((signal) => this.#keepFulls(signal)),
      afterUpload((signal) => this.#keeper.keepVerifying(this.#problems, signal)),
      afterUpload((signal) => this.#housekeeping.run(signal)),
    ]
    let isConfirmed: boolean | undefined
    try {
      await alongside(loops, cutOff, async (signal) => {
        await untilAborted(leading, signal)
        isConfirmed = await this.#readLastChanges(signal)
      })
    } finally {
      if (!this.#isUploading) await this.#save(cutOff, isConfirmed)
    }
    await uploading
    if (this.#keeper.damage !== null)
      this.#runner.log({
        level: 'warn',
        type: 'backup-damaged',
        message: 'the agent stopped before it had repaired the archive; the next agent will retry',
      })
    // Best effort: restores do not need the status, and the next agent rewrites it.
    const isPublished = await this.#tryBriefly(
      'writing the last status',
      cutOff,
      (brief) => this.#publish(brief),
      { ms: this.#quorumWaitMs, level: 'info' },
    )
    if (isPublished)
      await this.#tryBriefly(
        'writing the last heartbeat',
        cutOff,
        (brief) => this.#housekeeping.release(brief),
        { ms: RELEASE_MS },
      )
    return isConfirmed || isPublished
  }

  /**
   * Catches up with the connected member. Returns true if a quorum confirmed that there are no
   * later changes.
   */
  async #readLastChanges(signal: AbortSignal): Promise<boolean> {
    const catchUp: Task<void> = async (brief) => {
      const begun = performance.now()
      const { revision } = await this.#runner.client.range(STATUS_KEY, { ...LOCAL, signal: brief })
      this.#quorumWaitMs = Math.min(
        SHUTDOWN_REQUEST_MS + ROUND_TRIPS * (performance.now() - begun),
        SLOW_LINK_MS,
      )
      await this.#follower.reached(revision, brief)
    }
    const confirm: Task<void> = async (brief) => {
      await this.#follower.surveyLeases(brief)
      await this.#saveUsers(brief)
    }
    if (
      !(await this.#tryBriefly('reading the last changes', signal, catchUp, { ms: SLOW_LINK_MS }))
    )
      return false
    // Losing the quorum is expected during a full cluster shutdown.
    const isConfirmed = await this.#tryBriefly(
      'confirming the last changes with a quorum',
      signal,
      confirm,
      { ms: this.#quorumWaitMs, level: 'info' },
    )
    if (!isConfirmed && this.#hasUnsavedUsers)
      this.#runner.log({
        level: 'warn',
        type: 'backup-failing',
        message: 'the last change of users or roles is not in the archive; the next agent saves it',
      })
    return isConfirmed
  }

  async #uploadSnapshot(signal: AbortSignal): Promise<void> {
    const { last, header, previousFull } = this.#beginning
    await using snapshot = this.#beginning.snapshot
    if (snapshot === null) return
    const place = { timeline: last.timeline, header }
    await this.#keeper.replace(() => writeFull(this.#runner, snapshot, place, signal))
    this.#isUploading = false
    if (previousFull !== undefined) this.#housekeeping.expire(previousFull)
  }

  #keepFollowing(signal: AbortSignal): Promise<never> {
    return this.#problems.persist(FOLLOWING, signal, () =>
      this.#follower.run(signal).finally(() => this.#journal.fallBehind()),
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
      if (event?.kv && FULL_REQUEST_KEY.equals(event.kv.key)) this.#keeper.requestFull(number)
    await this.#journal.apply(batch, signal)
    const bytes = batch.revisions?.reduce((sum, revision) => sum + revision.bytes, 0) ?? Infinity
    if (bytes < BACKLOG_BYTES)
      await sleep(Math.min(GATHER_MS, this.#runner.intervalMs / 10), signal)
  }

  /**
   * Checks for divergence, because the cluster may have been restored while the watch was
   * disconnected.
   */
  async #checkHistory(signal: AbortSignal): Promise<number> {
    const { header, revision } = this.#journal
    const verdict = await compareHistory(this.#runner.client, { ...header, revision }, signal)
    if (verdict !== 'continues') throw new HistoryError(verdict)
    return revision
  }

  async #keepSurveying(signal: AbortSignal): Promise<never> {
    const { intervalMs, now } = this.#runner
    for (let isFirst = true; ; isFirst = false) {
      const begun = now()
      await this.#problems.persist('listing leases', signal, () =>
        this.#follower.surveyLeases(signal),
      )
      // Poll twice per interval, because a detected change must still wait for the next flush.
      const pauseMs = Math.max(intervalMs / 2, this.#follower.surveyPauseMs)
      this.#journal.confirm(begun, now() + 2 * pauseMs + STALL_MS)
      this.#problems.solve(FOLLOWING)
      if (isFirst) this.#journal.noteLeases()
      await sleep(pauseMs, signal)
    }
  }

  async #keepUsers(signal: AbortSignal): Promise<never> {
    const { intervalMs } = this.#runner
    for (;;) {
      const busyMs = await this.#problems.persist(
        'reading users',
        signal,
        () => this.#saveUsers(signal),
        INTERVALS_PER_SNAPSHOT,
      )
      await sleep(Math.max(intervalMs / 2, IDLE_PER_SNAPSHOT * busyMs), signal)
    }
  }

  /** Saves auth changes. Returns the snapshot duration, or 0 if no snapshot was needed. */
  async #saveUsers(signal: AbortSignal): Promise<number> {
    const mark = await fetchUsersMark(this.#runner, signal)
    this.#hasUnsavedUsers = mark !== this.#journal.header.usersMark
    if (!this.#hasUnsavedUsers) return 0
    const begun = performance.now()
    await using snapshot = await takeSnapshot(this.#runner, signal)
    const busyMs = performance.now() - begun
    await this.#follower.reached(snapshot.contents.revision, signal)
    // If the cluster was restored in the meantime, its auth state must not enter this timeline.
    await this.#checkHistory(signal)
    this.#journal.noteUsers(snapshot.contents.auth, mark)
    this.#hasUnsavedUsers = false
    return busyMs
  }

  /** Flushes once per interval. The first change after an idle period is flushed immediately. */
  async #keepSaving(signal: AbortSignal): Promise<never> {
    // Changes are unusable until the full backup is uploaded, so flush only to free memory.
    while (this.#isUploading)
      if (await within(GATHER_MS, signal, (brief) => this.#journal.untilFull(brief)))
        await this.#save(signal)
    for (;;) {
      await this.#journal.untilDirty(signal)
      const begun = performance.now()
      await this.#save(signal)
      const restMs = this.#runner.intervalMs - (performance.now() - begun)
      await within(restMs, signal, (resting) => this.#journal.untilFull(resting))
    }
  }

  async #save(signal: AbortSignal, hasQuorum = true): Promise<void> {
    const save = this.#problems.watch(SAVING, async () =>
      this.#journal.save(signal, await this.#fetchEndTime(signal, hasQuorum)),
    )
    await this.#problems.persist(SAVING, signal, save)
    this.#outdateStatus()
  }

  /**
   * Returns the time at which another agent started a newer timeline, or Infinity. This session
   * must not write later files, or two clusters would appear to share the archive.
   */
  async #fetchEndTime(signal: AbortSignal, hasQuorum: boolean): Promise<number> {
    let endTime = Infinity
    const fetch: Task<void> = async (brief) => {
      const { status } = await fetchStatus(this.#runner.client, {
        ...(!hasQuorum && LOCAL),
        signal: brief,
      })
      if (status?.timeline && status.timeline > this.#journal.last.timeline)
        endTime = parseTime(status.timeline)
    }
    // Flush even if the cluster is unreachable. Other loops report that failure.
    await Promise.allSettled([within(SHUTDOWN_REQUEST_MS, signal, fetch)])
    return endTime
  }

  async #keepFulls(signal: AbortSignal): Promise<never> {
    const keeper = this.#keeper
    const request = await this.#problems.persist('reading backup requests', signal, () =>
      this.#runner.client.get(FULL_REQUEST_KEY, { signal }),
    )
    keeper.requestFull(request?.modRevision ?? 0)
    for (;;) {
      await keeper.untilFullIsDue(signal)
      // Do not delete old files when replacing a corrupt backup, because they may be the only
      // intact copies.
      const previous = keeper.chain?.full
      await keeper.replace(() => this.#saveFull(signal))
      if (previous !== undefined) this.#housekeeping.expire(previous)
    }
  }

  async #saveFull(signal: AbortSignal): Promise<ArchiveFile> {
    const persist = <Result>(task: Task<Result>): Promise<Result> =>
      this.#problems.persist('taking a full backup', signal, task, INTERVALS_PER_SNAPSHOT)
    const journal = this.#journal
    await using snapshot = await persist(() => takeSnapshot(this.#runner, signal))
    // Flush changes up to the snapshot revision first, or the next agent would resume after a gap.
    await this.#follower.reached(snapshot.contents.revision, signal)
    await persist(() => this.#checkHistory(signal))
    await this.#save(signal)
    const place = { timeline: journal.last.timeline, header: journal.header }
    return await persist(() => writeFull(this.#runner, snapshot, place, signal))
  }

  async #keepPublishing(signal: AbortSignal): Promise<never> {
    // Track these failures separately, because a failed status write cannot be reported in the
    // status.
    const problems = new Problems(this.#runner, () => {})
    for (;;) {
      if (this.#isPublished) await once(this.#events, 'outdated', { signal })
      await problems.persist('writing the status', signal, () => this.#publish(signal))
    }
  }

  async #publish(signal: AbortSignal): Promise<void> {
    const { header, last, savedUntil } = this.#journal
    const { chain, damage, intactTime, gapTime } = this.#keeper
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
      to: this.#runner.archive.address,
      revision: verified ? last.revision : 0,
      fullRevision: verified?.revision ?? 0,
      fullBytes: verified?.bytes,
      time: verified ? savedUntil : intactTime,
      gapTime,
      problem: failure ?? damage ?? conflict,
      failingAgent: failure === null ? undefined : this.#key.token,
      warnings: warnings.length > 0 ? warnings : undefined,
    }
    await this.#key.write(status, signal)
  }

  #outdateStatus(): void {
    this.#isPublished = false
    this.#events.emit('outdated')
  }

  /**
   * Runs a best-effort shutdown task with a timeout and returns whether it succeeded. The next
   * agent catches up on failure.
   */
  async #tryBriefly(
    what: string,
    signal: AbortSignal,
    task: Task<void>,
    { ms, level = 'warn' }: { readonly ms: number; readonly level?: 'info' | 'warn' },
  ): Promise<boolean> {
    const failure = await within(ms, signal, task).then(
      (isDone) => (isDone ? null : 'timed out'),
      describe,
    )
    if (failure === null) return true
    this.#runner.log({
      level,
      type: level === 'warn' ? 'backup-failing' : 'backup-closing',
      message: `${what} failed: ${failure}`,
    })
    return false
  }
}
