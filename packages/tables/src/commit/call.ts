/** A call of `transaction` or `read`, from its arrival until its promise settles. */
import { captureContext } from '@coracle/etcd-client/carrier'
import { TablesError, unknownOutcome } from '../base/errors.ts'
import { deferred, MAX_TIMER_MS, onAbort } from '../base/waiting.ts'
import type { Attempt, Body, Outcome } from './attempt.ts'

export interface Patience {
  readonly signal: AbortSignal | undefined
  readonly timeoutMs: number
}

export class Call {
  readonly body: Body
  readonly promise: Promise<unknown>
  /** The latest attempt that has run to its end. */
  attempt: Attempt | null = null
  /** Whether the body takes longer than its neighbours wait. */
  isSlow = false
  /** Its place in the line of the backlog, from when it first reserves or is parked. */
  place: number = Infinity
  /** Whether the body has run while its reads were reserved. */
  hasRunReserved = false
  /** Whether other processes were told of its reservation, which then has its place among theirs. */
  isPublished = false
  /** Whether it is in a commit whose outcome is not known yet. */
  isInDoubt = false
  isSettled = false
  lastFailure: unknown
  readonly #result = deferred<unknown>()
  readonly #timer: NodeJS.Timeout | undefined
  readonly #onSettled: (call: Call) => void
  #release = (): void => {}

  /** The signal must not have aborted. */
  constructor(body: Body, { signal, timeoutMs }: Patience, onSettled: (call: Call) => void) {
    // One loop runs the bodies of all callers.
    const inContext = captureContext()
    this.body = (attempt) => inContext(() => body(attempt))
    this.promise = this.#result.promise
    this.#onSettled = onSettled
    if (timeoutMs <= MAX_TIMER_MS)
      this.#timer = setTimeout(() => this.#expire(timeoutMs), timeoutMs)
    if (signal) this.#release = onAbort(signal, () => this.reject(signal.reason))
  }

  settle(outcome: Outcome): void {
    if (this.isSettled) return
    this.isSettled = true
    clearTimeout(this.#timer)
    this.#release()
    if (outcome.type === 'returned') this.#result.resolve(outcome.value)
    else this.#result.reject(outcome.error)
    this.#onSettled(this)
  }

  reject(error: unknown): void {
    this.settle({ type: 'failed', error })
  }

  #expire(timeoutMs: number): void {
    const message = `the call did not end within ${timeoutMs} ms, and has written nothing`
    const timeout = new TablesError('TIMEOUT', message, { cause: this.lastFailure })
    this.reject(this.isInDoubt ? unknownOutcome(this.lastFailure) : timeout)
  }
}
