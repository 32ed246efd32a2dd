/** The lifecycle of a `transaction` or `read` call. */
import { captureContext, onAbort } from '@coracle/etcd-client/internal'
import { assert } from '../base/assert.ts'
import type { CallSite } from '../base/call-site.ts'
import { formatError, TablesError, unknownOutcome } from '../base/errors.ts'
import { deferred } from '../base/waiting.ts'
import {
  Attempt,
  type AttemptCallback,
  isInvalidated,
  type Outcome,
  type Writes,
} from './attempt.ts'
import type { Snapshot } from './snapshot.ts'
import type { Store } from './store.ts'

/** A call's timeout and abort signal. */
export interface Deadline {
  readonly signal: AbortSignal | undefined
  readonly timeoutMs: number
}

/**
 * The states of a call.
 *
 * - `new`: just created.
 * - `queued`: waiting to run.
 * - `running`: the callback is running, or its reads are being validated.
 * - `held`: waiting for an advisory lock, an index build or a retry delay.
 * - `batched`: added to a batch that is waiting to be sent.
 * - `sent`: waiting for the response to the commit request.
 * - `settled`: resolved or rejected. Reachable from any state, because the caller can abort.
 */
export type CallState = 'new' | 'queued' | 'running' | 'held' | 'batched' | 'sent' | 'settled'

const SUCCESSORS: Record<CallState, readonly CallState[]> = {
  new: ['queued', 'running', 'held'],
  queued: ['running'],
  running: ['queued', 'held', 'batched'],
  held: ['queued', 'running'],
  batched: ['queued', 'sent'],
  sent: ['batched'],
  settled: [],
}

/**
 * How a call completed.
 *
 * - `served`: the caller received the callback's return value or exception.
 * - `aborted`: the caller cancelled the call.
 * - `failed`: any other error, such as a timeout.
 */
export type Completion = 'served' | 'aborted' | 'failed'

/** Grace period added to a call's timeout if its commit is in flight. */
const GRACE_MS = 1_000

export interface CallDeps extends Deadline {
  readonly store: Store
  readonly isAdmitted: boolean
  readonly site: CallSite
  readonly onSettled: (call: Call, completion: Completion) => void
}

/** Tracks the state of one `transaction` or `read` call across all of its retries. */
export class Call {
  readonly promise: Promise<unknown>
  readonly timeoutMs: number
  readonly #deps: CallDeps
  readonly #body: AttemptCallback
  readonly #result = deferred<unknown>()
  readonly #arrivedAt: number
  readonly #stopListening: () => void
  #stopTimer = (): void => {}
  #state: CallState = 'new'
  #attempt: Attempt | null = null
  #lastFailure: unknown
  #wasBatched = false

  /** `deps.signal` must not be aborted yet. */
  constructor(body: AttemptCallback, deps: CallDeps) {
    const { store, signal, timeoutMs } = deps
    // Capture the caller's async context. The callback would otherwise run in the scheduler's
    // context.
    const inContext = captureContext()
    this.promise = this.#result.promise
    this.timeoutMs = timeoutMs
    this.#deps = deps
    this.#body = (attempt) => inContext(() => body(attempt))
    this.#arrivedAt = store.clock.now()
    if (timeoutMs !== Infinity)
      this.#stopTimer = store.clock.after(timeoutMs, () => this.#timeOut())
    this.#stopListening = onAbort(signal, () => this.#reject(signal?.reason, 'aborted'))
  }

  get state(): CallState {
    return this.#state
  }

  get isSettled(): boolean {
    return this.#state === 'settled'
  }

  get isAdmitted(): boolean {
    return this.#deps.isAdmitted
  }

  get ageMs(): number {
    return this.#deps.store.clock.now() - this.#arrivedAt
  }

  get remainingMs(): number {
    return this.timeoutMs - this.ageMs
  }

  /** Whether the latest callback result has been in a batch. */
  get wasBatched(): boolean {
    return this.#wasBatched
  }

  /**
   * The result of the latest callback execution. Null if the callback is still running or the
   * result was discarded.
   */
  get attempt(): Attempt | null {
    return this.#attempt
  }

  /**
   * Changes the call's state. Returns false if the call has already settled. If the call later
   * times out, `cause` becomes the cause of the timeout error.
   */
  enter(next: Exclude<CallState, 'new' | 'settled'>, cause?: unknown): boolean {
    this.#lastFailure = cause ?? this.#lastFailure
    if (this.#state === 'batched' && next === 'queued' && this.remainingMs <= 0) this.#expire()
    if (this.#state === 'settled') return false
    assert(SUCCESSORS[this.#state].includes(next), 'call state transitions must be valid')
    this.#state = next
    this.#wasBatched ||= next === 'batched'
    return true
  }

  /** Runs the callback once. Never rejects. */
  async run(snapshot: Snapshot, earlier?: Writes): Promise<Outcome> {
    const attempt = new Attempt(this.#deps.store, snapshot, this.promise, earlier)
    this.#attempt = null
    this.#wasBatched = false
    const outcome = await attempt.run(this.#body)
    if (!isInvalidated(outcome)) this.#attempt = attempt
    return outcome
  }

  /** Settles the call with the callback's result or error. */
  conclude(): void {
    if (this.#state === 'settled') return
    const outcome = this.#attempt?.outcome
    assert(
      this.#state === (this.#attempt?.needsCommit ? 'sent' : 'running'),
      'a call must not complete before its commit',
    )
    if (outcome?.type === 'threw')
      return this.#reject(this.#deps.site.extend(outcome.error), 'served')
    assert(outcome?.type === 'returned', 'only a valid attempt may complete a call')
    this.#result.resolve(outcome.value)
    this.#settle('served')
  }

  /** Rejects the call. If its commit may still be applied, wraps the error in `OUTCOME_UNKNOWN`. */
  fail(error: unknown): void {
    if (this.#state === 'settled') return
    const reported = this.#state === 'sent' ? unknownOutcome(error) : error
    this.#reject(this.#deps.site.claim(reported), 'failed')
  }

  #timeOut(): void {
    if (this.#state === 'batched' || this.#state === 'sent')
      this.#stopTimer = this.#deps.store.clock.after(GRACE_MS, () => this.#expire())
    else this.#expire()
  }

  #expire(): void {
    const cause = this.#deps.store.link.failure ?? this.#lastFailure
    if (this.#state === 'sent') return this.fail(cause)
    const reason = cause === undefined ? '' : `: ${formatError(cause)}`
    const message = `the call timed out after ${this.timeoutMs} ms; nothing was written${reason}`
    this.fail(new TablesError('TIMEOUT', message, { cause }))
  }

  #reject(error: unknown, completion: Completion): void {
    this.#result.reject(error)
    this.#settle(completion)
  }

  #settle(completion: Completion): void {
    this.#state = 'settled'
    this.#stopTimer()
    this.#stopListening()
    this.#deps.onSettled(this, completion)
  }
}
