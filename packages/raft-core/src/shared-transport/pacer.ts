import { type Environment, runAfter } from '../platform/environment.ts'

/** An election takes about a millisecond, so this rate leaves time for the active groups. */
const STEP_MS = 50
const TASKS_PER_STEP = 20
/** A step that is later than this shows that the process is overloaded, and runs one background task. */
const MAX_LAG_MS = 25
/** The number of groups that background tasks may keep active. Urgent tasks have twice the limit. */
const MAX_ACTIVE = 150
/** A group that has not paused by then is busy by itself, and no longer counts. */
const MAX_ACTIVE_MS = 5_000
/** The limit on waiting groups, as a multiple of the active ones. It bounds the cost of a start that hangs. */
const WAITING_FACTOR = 4
/** Groups that have waited this long get only half of that limit, so that they cannot exclude the others. */
const LONG_WAIT_MS = 30_000

/**
 * Starts and wakes groups at a limited rate, because thousands at once would overload the process, and
 * cost the active groups their leaders. Each group has at most one task, so the queues are bounded.
 *
 * A group is *queued* until its task runs, *active* until it pauses, and then *waiting* while another
 * member is loading. Otherwise, it is *settled*.
 */
export class Pacer {
  readonly #environment: Environment
  readonly #maxActive: number
  readonly #urgent = new Map<string, () => void>()
  readonly #background = new Map<string, () => void>()
  /** When the task of each active group ran, oldest first. */
  readonly #active = new Map<string, number>()
  /** When each waiting group began to wait, oldest first. */
  readonly #waiting = new Map<string, number>()
  #tasksLeft = TASKS_PER_STEP
  #backgroundLeft = TASKS_PER_STEP
  #stopTimer: (() => void) | null = null

  constructor(environment: Environment, maxActive: number = MAX_ACTIVE) {
    this.#maxActive = Math.min(maxActive, MAX_ACTIVE)
    this.#environment = environment
  }

  /**
   * Queues a group's task. An urgent task, for which another process is waiting, goes first. It has slots
   * of its own, so that two processes cannot fill theirs with groups that wait for each other.
   */
  add(group: string, task: () => void, isUrgent: boolean): void {
    if (isUrgent) this.#background.delete(group)
    const queue = isUrgent || this.#urgent.has(group) ? this.#urgent : this.#background
    queue.set(group, task)
    if (this.#stopTimer !== null) return
    this.#startTimer()
    this.#environment.schedule(() => this.#runTasks())
  }

  isSettled(group: string): boolean {
    if (this.#urgent.has(group) || this.#background.has(group)) return false
    return !this.#waiting.has(group) && !this.#isRecent(this.#active.get(group))
  }

  /** Lists the groups that are active or waiting. */
  admitted(): readonly string[] {
    this.#expire()
    return [...new Set([...this.#active.keys(), ...this.#waiting.keys()])]
  }

  cancel(group: string): void {
    this.#urgent.delete(group)
    this.#background.delete(group)
  }

  /** Returns false if too many groups are waiting. */
  noteWaiting(group: string): boolean {
    this.#active.delete(group)
    const nowMs = this.#environment.now()
    const limit = WAITING_FACTOR * this.#maxActive
    const sinceMs = this.#waiting.get(group)
    const isLong = sinceMs !== undefined && nowMs - sinceMs >= LONG_WAIT_MS
    if (sinceMs === undefined && this.#waiting.size < limit) this.#waiting.set(group, nowMs)
    if (isLong && [...this.#waiting.keys()].indexOf(group) >= limit / 2) this.#waiting.delete(group)
    return this.#waiting.has(group)
  }

  noteAwake(group: string): void {
    this.cancel(group)
    this.#waiting.delete(group)
  }

  /** Notes that a group has settled or stopped. */
  release(group: string): void {
    this.#waiting.delete(group)
    this.#active.delete(group)
  }

  close(): void {
    this.#stopTimer?.()
    this.#urgent.clear()
    this.#background.clear()
  }

  #startTimer(): void {
    const dueMs = this.#environment.now() + STEP_MS
    this.#stopTimer = runAfter(this.#environment, STEP_MS, () => {
      this.#tasksLeft = TASKS_PER_STEP
      this.#backgroundLeft = this.#environment.now() - dueMs > MAX_LAG_MS ? 1 : TASKS_PER_STEP
      this.#stopTimer = null
      if (this.#urgent.size + this.#background.size === 0) return
      this.#startTimer()
      this.#runTasks()
    })
  }

  #runTasks(): void {
    const nowMs = this.#environment.now()
    this.#expire()
    // Waiting groups hold back only new work, because they may be waiting for an urgent task.
    const waiting = [...this.#waiting.values()].filter((sinceMs) => this.#isRecent(sinceMs)).length
    for (const queue of [this.#urgent, this.#background])
      for (const [group, task] of queue) {
        if (this.#tasksLeft === 0 || this.#active.size >= 2 * this.#maxActive) return
        if (queue === this.#background && !this.#takeBackgroundTurn(waiting)) return
        this.#tasksLeft -= 1
        queue.delete(group)
        this.#active.delete(group)
        this.#active.set(group, nowMs)
        task()
      }
  }

  #expire(): void {
    for (const [group, sinceMs] of this.#active) {
      if (this.#isRecent(sinceMs)) return
      this.#active.delete(group)
    }
  }

  #isRecent(sinceMs = -Infinity): boolean {
    return this.#environment.now() - sinceMs < MAX_ACTIVE_MS
  }

  #takeBackgroundTurn(waiting: number): boolean {
    return this.#active.size + waiting < this.#maxActive && this.#backgroundLeft-- > 0
  }
}
