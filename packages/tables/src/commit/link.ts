/** Sends the requests of a database, and so knows whether the cluster answers. No outage stays silent. */
import {
  type CallOptions,
  ClientError,
  Code,
  type EtcdClient,
  type Keys,
  type Txn,
  type TxnOutcome,
  type WatchBatch,
  type WatchOptions,
} from '@coracle/etcd-client'
import type { Clock, TracedOptions } from '@coracle/etcd-client/carrier'
import { isOutage } from '../base/errors.ts'

/**
 * For what follows the reads of a round. If the client repeated it through an outage, the calls would be in
 * doubt meanwhile, and it might reach a restored cluster, where the revisions that it compares mean nothing.
 */
export const AT_ONCE: CallOptions = { retry: false, waitForReady: false }
/** For a revocation that nobody needs to wait for, since the lease also expires. */
export const CLEAN_UP: CallOptions = { timeoutMs: 1_000 }

/** An election is shorter, and is not worth a report. */
const OUTAGE_MS = 3_000
const CHECK_MS = 250

export interface LinkParts {
  readonly etcd: EtcdClient
  readonly clock: Clock
  readonly closed: AbortSignal
  readonly report: (what: string, cause: unknown) => void
}

interface Outage {
  readonly since: number
  failure: unknown
  isReported: boolean
}

export class Link {
  /** The revision of the latest commit of this process. Whoever learns of one sets it. */
  lastCommit = 0
  readonly #parts: LinkParts
  /** Null if the cluster has answered since the latest failure. */
  #outage: Outage | null = null
  #answers = 0
  #failures = 0
  #unanswered = 0
  /** For how long requests have been out without an answer. It counts checks, so a pause of the process adds nothing. */
  #silentMs = 0
  #stopChecking = (): void => {}

  constructor(parts: LinkParts) {
    this.#parts = parts
  }

  /** Why the cluster does not answer; undefined if nothing is known against it. */
  get failure(): unknown {
    return (
      this.#outage?.failure ?? (this.#silentMs > CHECK_MS ? this.#describeSilence() : undefined)
    )
  }

  /** Makes a request, which ends when the database is closed unless it has a signal of its own. */
  async ask<Answer>(
    request: (etcd: EtcdClient, options: TracedOptions) => Promise<Answer>,
    options?: CallOptions,
  ): Promise<Answer> {
    const { etcd, closed } = this.#parts
    if (this.#unanswered++ === 0) this.#checkSilence()
    try {
      const answer = await request(etcd, { signal: closed, traceRetry: this.#note, ...options })
      this.#noteAnswer()
      return answer
    } catch (error) {
      this.#note(error)
      throw error
    } finally {
      if (--this.#unanswered === 0) this.#stopChecking()
    }
  }

  /** Follows a wait of the member in this process for the others. It resolves with whether they have answered. */
  async follow(wait: Promise<boolean>): Promise<boolean> {
    if (this.#unanswered++ === 0) this.#checkSilence()
    const isAnswered = await wait
    if (isAnswered) this.#noteAnswer()
    if (--this.#unanswered === 0) this.#stopChecking()
    return isAnswered
  }

  txn(txn: Txn, options?: TracedOptions): Promise<TxnOutcome> {
    return this.ask((etcd, all) => etcd.txn(txn, all), options)
  }

  async *watch(keys: Keys, options: WatchOptions): AsyncGenerator<WatchBatch, void> {
    const traced = { ...options, traceRetry: this.#note }
    try {
      for await (const batch of this.#parts.etcd.watchBatches(keys, traced)) {
        this.#noteAnswer()
        yield batch
      }
    } catch (error) {
      this.#note(error)
      throw error
    }
  }

  /** Resolves when requests have gone without any answer for the time of an outage, or the signal aborts. */
  async untilSilent(signal: AbortSignal): Promise<void> {
    for (let silentMs = 0; silentMs < OUTAGE_MS && !signal.aborted;) {
      const [answers, failures] = [this.#answers, this.#failures]
      await this.#parts.clock.sleep(CHECK_MS, signal)
      if (this.#answers > answers) silentMs = 0
      else if (this.#unanswered > 0 || this.#failures > failures) silentMs += CHECK_MS
    }
  }

  #checkSilence(): void {
    this.#stopChecking = this.#parts.clock.after(CHECK_MS, () => {
      // A wait of the member goes on after the database is closed.
      if (this.#parts.closed.aborted) return
      this.#silentMs += CHECK_MS
      if (this.#silentMs >= OUTAGE_MS && !this.#outage?.isReported)
        this.#noteFailure(this.#outage?.failure ?? this.#describeSilence())
      this.#checkSilence()
    })
  }

  #describeSilence(): ClientError {
    const message = `no answer from the cluster for ${this.#silentMs} ms`
    return new ClientError({ code: Code.DEADLINE_EXCEEDED, message })
  }

  readonly #note = (error: unknown): void => {
    if (isOutage(error)) this.#noteFailure(error)
    else if (error instanceof ClientError) this.#noteAnswer()
  }

  #noteAnswer(): void {
    this.#answers++
    this.#silentMs = 0
    this.#outage = null
  }

  #noteFailure(failure: unknown): void {
    const now = this.#parts.clock.now()
    const outage = (this.#outage ??= { since: now, failure, isReported: false })
    outage.failure = failure
    this.#failures++
    const isShort = Math.max(now - outage.since, this.#silentMs) < OUTAGE_MS
    // A cluster that has never answered probably has another address.
    if (outage.isReported || (this.#answers > 0 && isShort)) return
    outage.isReported = true
    this.#parts.report('the cluster does not answer, and calls wait for it', failure)
  }
}
