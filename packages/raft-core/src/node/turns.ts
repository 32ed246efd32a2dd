import { bindContext } from '../async-context.ts'
import type { Environment } from '../environment.ts'
import { RaftError } from '../errors.ts'

interface Job {
  readonly run: () => void
  /** Called instead if the node stops first. */
  readonly cancel?: (reason: RaftError) => void
}

/**
 * The queue of jobs for the next turn of the run loop. Other code never accesses the protocol
 * directly: it enqueues a job here, and the jobs run in order at the next turn.
 */
export class Turns {
  readonly #environment: Environment
  readonly #turn: () => void
  #jobs: Job[] = []
  #attempts: Job[] = []
  #isRequested = false
  #isImmediate = false
  #stopped: RaftError | null = null

  constructor(environment: Environment, turn: () => void) {
    this.#environment = environment
    // A turn serves all callers, not the one that has requested it.
    this.#turn = bindContext(turn)
  }

  /** The node has stopped and runs no more turns. */
  get isOver(): boolean {
    return this.#stopped !== null
  }

  /** Schedules a turn, unless one is scheduled already. */
  request(): void {
    if (this.#isRequested || this.#stopped !== null) return
    this.#isRequested = true
    this.#environment.schedule(() => {
      this.#isRequested = false
      if (this.#stopped === null) this.#turn()
    })
  }

  enqueue(...jobs: readonly (() => void)[]): void {
    for (const run of jobs) this.#jobs.push({ run })
    this.request()
  }

  /** The current turn was not scheduled: it runs in a promise callback. */
  get isImmediate(): boolean {
    return this.#isImmediate
  }

  /** Runs a turn at once, which begins with `job`. Must not be called during a turn. */
  runNow(job: () => void): void {
    if (this.#stopped !== null) return
    this.#jobs.push({ run: job })
    this.#isImmediate = true
    this.#turn()
    this.#isImmediate = false
  }

  /** Runs `job` in the next turn and resolves with its result. */
  enter<Value>(job: () => Value): Promise<Value> {
    if (this.#stopped !== null) return Promise.reject(this.#stopped)
    return new Promise((resolve, reject) => {
      const run = (): void => {
        try {
          resolve(job())
        } catch (error) {
          reject(error)
          // A RaftError concerns only the caller; any other error also stops the node.
          if (!(error instanceof RaftError)) throw error
        }
      }
      this.#jobs.push({ run, cancel: reject })
      this.request()
    })
  }

  /**
   * Calls `attempt` at the end of every turn, until it returns a value other than null or throws.
   */
  eventually<Value>(attempt: () => Value | null, signal?: AbortSignal): Promise<Value> {
    if (this.#stopped !== null) return Promise.reject(this.#stopped)
    return new Promise((resolve, reject) => {
      const end = (): void => {
        signal?.removeEventListener('abort', abort)
        this.#attempts = this.#attempts.filter((other) => other !== job)
      }
      const cancel = (reason: unknown): void => {
        end()
        reject(reason)
      }
      const abort = (): void => cancel(signal?.reason)
      const run = (): void => {
        try {
          const value = attempt()
          if (value === null) return
          end()
          resolve(value)
        } catch (error) {
          cancel(error)
          if (!(error instanceof RaftError)) throw error
        }
      }
      const job: Job = { run, cancel }
      if (signal?.aborted === true) return abort()
      signal?.addEventListener('abort', abort)
      this.#attempts.push(job)
      this.request()
    })
  }

  runJobs(): void {
    if (this.#jobs.length === 0) return
    // They leave the queue afterwards: if one throws, `stop` must find those behind it.
    const { length } = this.#jobs
    for (let at = 0; at < length; at++) this.#jobs[at]?.run()
    this.#jobs = this.#jobs.slice(length)
  }

  runAttempts(): void {
    for (const attempt of this.#attempts) attempt.run()
  }

  stop(reason: RaftError): void {
    this.#stopped = reason
    for (const job of [...this.#jobs, ...this.#attempts]) job.cancel?.(reason)
    this.#jobs = []
    this.#attempts = []
  }
}
