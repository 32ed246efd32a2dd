/** Failure tracking and retry backoff for the backup agent. */
import { sleepOrThrow } from '../base/clock.ts'
import { describe } from '../base/error.ts'
import type { Task } from '../base/tasks.ts'
import { CompactedError } from '../follow/revisions.ts'
import { HistoryError } from './history.ts'
import type { Settings } from './options.ts'

const FIRST_PAUSE_MS = 100
const STALL_SECONDS = 120

/** Exponential backoff, capped at `maxMs`. */
export function backoffMs(failures: number, maxMs: number): number {
  return Math.min(FIRST_PAUSE_MS * 2 ** failures, maxMs)
}

export class ProblemTracker {
  readonly #settings: Settings
  readonly #onChange: () => void
  readonly #current = new Map<string, string>()

  /** `onChange` is called when a task starts failing or recovers. */
  constructor(settings: Settings, onChange: () => void) {
    this.#settings = settings
    this.#onChange = onChange
  }

  get all(): readonly string[] {
    return [...this.#current.values()]
  }

  /**
   * Retries a task with exponential backoff until it succeeds. Errors caused by compacted or
   * diverged history are rethrown. `what` is the task's name in log messages. The delay is capped
   * at `intervals * intervalMs`.
   */
  async retry<Result>(
    what: string,
    signal: AbortSignal,
    task: Task<Result>,
    intervals = 1,
  ): Promise<Result> {
    for (let failures = 0; ; failures++) {
      try {
        const result = await task(signal)
        this.clear(what)
        return result
      } catch (error) {
        if (signal.aborted || isEndOfHistory(error)) throw error
        this.#report(what, `${what} failed: ${describe(error)}`)
      }
      const { clock, intervalMs } = this.#settings
      await sleepOrThrow(clock, backoffMs(failures, intervals * intervalMs), signal)
    }
  }

  /**
   * Wraps a task so that a problem is reported if it takes too long. Otherwise a hung file system
   * call would go unnoticed, because it never fails and cannot be aborted.
   */
  watch<Result>(what: string, task: Task<Result>): Task<Result> {
    return (signal) => {
      const problem = `${what} has not completed in ${STALL_SECONDS} seconds`
      const report = (): void => this.#report(what, problem)
      const cancel = this.#settings.clock.after(STALL_SECONDS * 1_000, report)
      return task(signal).finally(cancel)
    }
  }

  clear(what: string): void {
    if (!this.#current.delete(what)) return
    this.#settings.log({
      level: 'info',
      type: 'backup-resumed',
      message: `${what} succeeded after an earlier failure`,
    })
    this.#onChange()
  }

  #report(what: string, problem: string): void {
    const before = this.#current.get(what)
    if (problem === before) return
    this.#current.set(what, problem)
    const message = `${problem}; retrying`
    this.#settings.log({ level: 'warn', type: 'backup-failing', message })
    if (before === undefined) this.#onChange()
  }
}

export function isEndOfHistory(error: unknown): boolean {
  return error instanceof HistoryError || error instanceof CompactedError
}
