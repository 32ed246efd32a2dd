/** A call of `transaction` or `read`, from its arrival until its promise settles. */
import { captureContext, onAbort } from '@coracle/etcd-client/carrier'
import { assert } from '../base/assert.ts'
import type { CallSite } from '../base/call-site.ts'
import { formatError, TablesError, unknownOutcome } from '../base/errors.ts'
import { deferred } from '../base/waiting.ts'
import { Attempt, type Body, isVoid, type Outcome, type Writes } from './attempt.ts'
import type { Snapshot } from './snapshot.ts'
import type { Store } from './store.ts'

/** When the caller stops waiting. */
export interface Deadline {
  readonly signal: AbortSignal | undefined
  readonly timeoutMs: number
}

/**
 * - `new`: it has just arrived.
 * - `queued`: it waits in the backlog for a round.
 * - `running`: its body runs, or a round looks at its attempt.
 * - `held`: it waits for a reservation, for an index, or until a failure has passed.
 * - `batched`: its writes are in a batch that is not on its way.
 * - `sent`: its writes are in a commit whose outcome is not known yet.
 * - `settled`: the caller has its answer. This can follow any state, since a caller can give up at any time.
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

/** `served`: its body has decided the answer. `aborted`: its signal has. */
export type Ending = 'served' | 'aborted' | 'failed'

/** A call whose time runs out during its commit waits this much longer, to learn the outcome. */
const GRACE_MS = 1_000

export interface CallParts extends Deadline {
  readonly store: Store
  readonly isAdmitted: boolean
  readonly site: CallSite
  readonly onSettled: (call: Call, ending: Ending) => void
}

/** Only the call changes its state. Whichever part holds it asks for the next one. */
export class Call {
  readonly promise: Promise<unknown>
  readonly timeoutMs: number
  readonly #parts: CallParts
  readonly #body: Body
  readonly #result = deferred<unknown>()
  readonly #arrivedAt: number
  readonly #stopListening: () => void
  #stopTimer = (): void => {}
  #state: CallState = 'new'
  #attempt: Attempt | null = null
  #lastFailure: unknown

  /** The signal must not have aborted. */
  constructor(body: Body, parts: CallParts) {
    const { store, signal, timeoutMs } = parts
    // One loop runs the bodies of all callers.
    const inContext = captureContext()
    this.promise = this.#result.promise
    this.timeoutMs = timeoutMs
    this.#parts = parts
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
    return this.#parts.isAdmitted
  }

  get ageMs(): number {
    return this.#parts.store.clock.now() - this.#arrivedAt
  }

  get remainingMs(): number {
    return this.timeoutMs - this.ageMs
  }

  /** The latest attempt, if it has run to its end and counts. */
  get attempt(): Attempt | null {
    return this.#attempt
  }

  /** False if the call has settled, and so is nobody's business any more. `cause` is kept for a timeout. */
  enter(next: Exclude<CallState, 'new' | 'settled'>, cause?: unknown): boolean {
    this.#lastFailure = cause ?? this.#lastFailure
    if (this.#state === 'batched' && next === 'queued' && this.remainingMs <= 0) this.#expire()
    if (this.#state === 'settled') return false
    assert(SUCCESSORS[this.#state].includes(next), 'a call goes through its states in order')
    this.#state = next
    return true
  }

  /** Runs the body once. Never rejects. */
  async run(snapshot: Snapshot, earlier?: Writes): Promise<Outcome> {
    const attempt = new Attempt(this.#parts.store, snapshot, this.promise, earlier)
    this.#attempt = null
    const outcome = await attempt.run(this.#body)
    if (!isVoid(outcome)) this.#attempt = attempt
    return outcome
  }

  /** Answers as the body has ended. */
  conclude(): void {
    if (this.#state === 'settled') return
    const outcome = this.#attempt?.outcome
    assert(
      this.#state === (this.#attempt?.needsCommit ? 'sent' : 'running'),
      'a call that needs a commit has no outcome before it',
    )
    if (outcome?.type === 'threw')
      return this.#reject(this.#parts.site.extend(outcome.error), 'served')
    assert(outcome?.type === 'returned', 'only an attempt that counts concludes a call')
    this.#result.resolve(outcome.value)
    this.#settle('served')
  }

  /** Ends the call with an error, which is `OUTCOME_UNKNOWN` for as long as its commit may be applied. */
  fail(error: unknown): void {
    if (this.#state === 'settled') return
    const told = this.#state === 'sent' ? unknownOutcome(error) : error
    this.#reject(this.#parts.site.claim(told), 'failed')
  }

  #timeOut(): void {
    if (this.#state === 'batched' || this.#state === 'sent')
      this.#stopTimer = this.#parts.store.clock.after(GRACE_MS, () => this.#expire())
    else this.#expire()
  }

  #expire(): void {
    const cause = this.#parts.store.link.failure ?? this.#lastFailure
    if (this.#state === 'sent') return this.fail(cause)
    const reason = cause === undefined ? '' : `: ${formatError(cause)}`
    const message = `the call did not end within ${this.timeoutMs} ms, and has written nothing${reason}`
    this.fail(new TablesError('TIMEOUT', message, { cause }))
  }

  #reject(error: unknown, ending: Ending): void {
    this.#result.reject(error)
    this.#settle(ending)
  }

  #settle(ending: Ending): void {
    this.#state = 'settled'
    this.#stopTimer()
    this.#stopListening()
    this.#parts.onSettled(this, ending)
  }
}
