/** The work of the runner that leads, for as long as the cluster continues one history. */
import { EventEmitter, once } from 'node:events'
import type { ArchiveFile } from '../archive/names.ts'
import { describe } from '../base/error.ts'
import { alongside, sleep, type Task, within } from '../base/tasks.ts'
import type { Batch } from '../follow/copy.ts'
import { Follower } from '../follow/follower.ts'
import type { Beginning } from './beginning.ts'
import { takeSnapshot, writeFull } from './full.ts'
import { compareHistory, HistoryError } from './history.ts'
import { Journal } from './journal.ts'
import type { Runner } from './options.ts'
import { Problems } from './problems.ts'
import { removeExpired } from './retention.ts'
import type { StatusKey } from './status.ts'
import { fetchUsersMark } from './users.ts'

const FOLLOWING = 'following the cluster'
/** The time of a write may be recorded so much later. A batch of a backlog is not followed by a pause. */
const GATHER_MS = 50
const BACKLOG_BYTES = 256 << 10
/** Less than this is replayed in a moment, however small the full backup is. */
const LEAST_CHANGE_BYTES = 32 << 20
/** Snapshots for changes of users take the cluster no more than a twentieth of the time. */
const IDLE_PER_SNAPSHOT = 20
/** A snapshot may fail at its end each time, as it does if `scratch` is too small. */
const INTERVALS_PER_SNAPSHOT = 60
/** For the last requests to a cluster that may have lost its quorum. */
const FAREWELL_MS = 500

/** Each `keep…` method is a loop of its own, so that a cluster or an archive that hangs holds up no other. */
export class Session {
  readonly #runner: Runner
  readonly #key: StatusKey
  readonly #journal: Journal
  readonly #follower: Follower
  readonly #problems: Problems
  readonly #events = new EventEmitter()
  readonly #gapTime: number
  #full: ArchiveFile
  #changeBytes: number
  #isPublished = false

  constructor(runner: Runner, key: StatusKey, beginning: Beginning) {
    this.#runner = runner
    this.#key = key
    this.#full = beginning.full
    this.#changeBytes = beginning.changeBytes
    this.#gapTime = beginning.gapTime
    this.#problems = new Problems(runner, () => this.#outdateStatus())
    const journal = (this.#journal = new Journal(runner, beginning))
    this.#follower = new Follower(runner, {
      fetchRevision: (signal) => this.#checkHistory(signal),
      fetchLeaseIds: () => Promise.resolve(journal.leases),
      apply: (batch, signal) => this.#take(batch, signal),
    })
  }

  /**
   * Works until `leading` aborts or the history ends, and then saves what it has, until `cutOff` aborts: it may
   * be all that is left of a cluster.
   */
  async run(leading: AbortSignal, cutOff: AbortSignal): Promise<void> {
    const loops: readonly Task<never>[] = [
      (signal) => this.#keepFollowing(signal),
      (signal) => this.#keepSurveying(signal),
      (signal) => this.#keepUsers(signal),
      (signal) => this.#keepSaving(signal),
      (signal) => this.#keepFulls(signal),
      (signal) => this.#keepPublishing(signal),
    ]
    try {
      await alongside(loops, cutOff, async (signal) => {
        if (!leading.aborted) await once(leading, 'abort', { signal })
        await this.#tryBriefly('reading the last changes', signal, async (brief) => {
          await this.#follower.surveyLeases(brief)
          await this.#saveUsers(brief)
        })
      })
    } finally {
      await this.#save(cutOff)
    }
    await this.#tryBriefly('writing the last status', cutOff, (brief) => this.#publish(brief))
  }

  #keepFollowing(signal: AbortSignal): Promise<never> {
    return this.#problems.persist(FOLLOWING, signal, () =>
      this.#follower.run(signal).finally(() => this.#journal.fallBehind()),
    )
  }

  /** A record for each write would cost as much as the write itself, so the next ones gather for a moment. */
  async #take(batch: Batch, signal: AbortSignal): Promise<void> {
    await this.#journal.apply(batch, signal)
    const bytes = batch.revisions?.reduce((sum, revision) => sum + revision.bytes, 0) ?? Infinity
    if (bytes < BACKLOG_BYTES)
      await sleep(Math.min(GATHER_MS, this.#runner.intervalMs / 10), signal)
  }

  /** A watch that has failed may come back at a cluster that was restored meanwhile. */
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
      this.#journal.confirm(begun)
      this.#problems.solve(FOLLOWING)
      if (isFirst) this.#journal.noteLeases()
      // Half an interval, since a change then waits for the next file.
      await sleep(Math.max(intervalMs / 2, this.#follower.surveyPauseMs), signal)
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

  /** Resolves with the time that a snapshot has taken, if one was needed. */
  async #saveUsers(signal: AbortSignal): Promise<number> {
    const mark = await fetchUsersMark(this.#runner, signal)
    if (mark === this.#journal.header.usersMark) return 0
    const begun = performance.now()
    await using snapshot = await takeSnapshot(this.#runner, signal)
    const busyMs = performance.now() - begun
    await this.#follower.reached(snapshot.contents.revision, signal)
    // The users of a cluster that was restored meanwhile do not belong into this timeline.
    await this.#checkHistory(signal)
    this.#journal.noteUsers(snapshot.contents.auth, mark)
    return busyMs
  }

  /** The first change after a quiet time is saved at once. */
  async #keepSaving(signal: AbortSignal): Promise<never> {
    for (;;) {
      await this.#journal.untilNews(signal)
      const begun = performance.now()
      await this.#save(signal)
      const restMs = this.#runner.intervalMs - (performance.now() - begun)
      await within(restMs, signal, (resting) => this.#journal.untilFull(resting))
    }
  }

  async #save(signal: AbortSignal): Promise<void> {
    const bytes = await this.#problems.persist('saving changes', signal, () =>
      this.#journal.save(signal),
    )
    this.#changeBytes += bytes
    this.#outdateStatus()
    this.#events.emit('saved')
  }

  /** Only after a file of changes, so an idle cluster gets none. */
  async #keepFulls(signal: AbortSignal): Promise<never> {
    const { fullIntervalMs, now } = this.#runner
    for (;;) {
      await once(this.#events, 'saved', { signal })
      const previous = this.#full
      const { time, bytes } = previous
      const isOutgrown = this.#changeBytes >= Math.max(bytes, LEAST_CHANGE_BYTES)
      if (!isOutgrown && Math.abs(now() - time) < fullIntervalMs) continue
      await this.#saveFull(signal)
      // A store that forbids deletions must not keep the next full backup from being taken.
      await removeExpired(this.#runner, previous, signal).catch((error: unknown) => {
        signal.throwIfAborted()
        this.#warn('removing old files', error)
      })
    }
  }

  async #saveFull(signal: AbortSignal): Promise<void> {
    const persist = <Result>(task: Task<Result>): Promise<Result> =>
      this.#problems.persist('taking a full backup', signal, task, INTERVALS_PER_SNAPSHOT)
    const journal = this.#journal
    await using snapshot = await persist(() => takeSnapshot(this.#runner, signal))
    // The changes up to it are saved first, or the next runner would begin after a hole.
    await this.#follower.reached(snapshot.contents.revision, signal)
    await persist(() => this.#checkHistory(signal))
    await this.#save(signal)
    const place = { timeline: journal.last.timeline, header: journal.header }
    this.#changeBytes = 0
    this.#full = await persist(() => writeFull(this.#runner, snapshot, place, signal))
    this.#outdateStatus()
  }

  async #keepPublishing(signal: AbortSignal): Promise<never> {
    // The status cannot tell that it is not written.
    const problems = new Problems(this.#runner, () => {})
    for (;;) {
      if (this.#isPublished) await once(this.#events, 'outdated', { signal })
      await problems.persist('writing the status', signal, () => this.#publish(signal))
    }
  }

  async #publish(signal: AbortSignal): Promise<void> {
    const { header, last, savedUntil } = this.#journal
    this.#isPublished = true
    const status = {
      lineage: header.origin.lineage,
      timeline: last.timeline,
      parent: header.origin.parent,
      to: this.#runner.archive.address,
      revision: last.revision,
      fullRevision: this.#full.revision,
      time: savedUntil,
      gapTime: this.#gapTime,
      problem: this.#problems.first,
    }
    await this.#key.write(status, signal)
  }

  #outdateStatus(): void {
    this.#isPublished = false
    this.#events.emit('outdated')
  }

  /** The next runner makes up for what is left undone. */
  async #tryBriefly(what: string, signal: AbortSignal, task: Task<void>): Promise<void> {
    await within(FAREWELL_MS, signal, task).catch((error: unknown) => this.#warn(what, error))
  }

  #warn(what: string, error: unknown): void {
    const message = `${what} failed: ${describe(error)}`
    this.#runner.log({ level: 'warn', type: 'backup-failing', message })
  }
}
