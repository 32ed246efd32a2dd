/** Sends requests to the cluster, tracks its availability and reports outages. */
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
import {
  type Clock,
  isClientShutdown,
  isOutage,
  type TracedOptions,
} from '@coracle/etcd-client/internal'

/**
 * Call options that disable the client's automatic retries. Retrying a commit during an outage
 * could leave its outcome unknown. A retry could also reach a cluster that was restored from a
 * backup, where the revisions in the request are no longer valid.
 */
export const FAIL_FAST: CallOptions = { retry: false, waitForReady: false }
/** Options for best-effort lease revocation. The lease expires anyway. */
export const CLEAN_UP: CallOptions = { timeoutMs: 1_000 }

/**
 * Outages shorter than this are not reported, so that a normal leader election causes no warning.
 */
const OUTAGE_MS = 3_000
const CHECK_MS = 250

export interface ClusterLinkDeps {
  readonly etcd: EtcdClient
  readonly clock: Clock
  readonly closed: AbortSignal
  readonly report: (what: string, cause: unknown) => void
  /** Called when a request fails because the client's in-process server has closed. */
  readonly onServerClosed: (cause: unknown) => void
}

interface Outage {
  readonly since: number
  failure: unknown
  isReported: boolean
}

export class ClusterLink {
  /** The revision of the latest commit made by this process. */
  lastCommit = 0
  readonly #deps: ClusterLinkDeps
  /** The current outage, if any. Reset to null as soon as the cluster responds. */
  #outage: Outage | null = null
  #responses = 0
  #failures = 0
  #inFlight = 0
  /**
   * How long the cluster has been unresponsive. A periodic timer increments this value, so time
   * during which this process was paused is not counted.
   */
  #unresponsiveMs = 0
  #stopChecking = (): void => {}

  constructor(deps: ClusterLinkDeps) {
    this.#deps = deps
  }

  /** The cause of the current outage, or undefined if the cluster appears healthy. */
  get failure(): unknown {
    return (
      this.#outage?.failure ??
      (this.#unresponsiveMs > CHECK_MS ? this.#noResponseError() : undefined)
    )
  }

  /** The number of times that a request or a watch has found the cluster unavailable. */
  get failures(): number {
    return this.#failures
  }

  /** Sends a request. Unless a signal is given, the request is aborted when the database closes. */
  async request<Result>(
    request: (etcd: EtcdClient, options: TracedOptions) => Promise<Result>,
    options?: CallOptions,
  ): Promise<Result> {
    const { etcd, closed } = this.#deps
    if (this.#inFlight++ === 0) this.#monitorResponses()
    try {
      const signal = options?.signal ?? closed
      const response = await request(etcd, { traceRetry: this.#note, ...options, signal })
      this.#recordResponse()
      return response
    } catch (error) {
      this.#note(error)
      throw error
    } finally {
      if (--this.#inFlight === 0) this.#stopChecking()
    }
  }

  /**
   * Waits for an embedded member to contact a quorum, and resolves to true on success. For outage
   * detection, the wait counts as an in-flight request.
   */
  async follow(wait: Promise<boolean>): Promise<boolean> {
    if (this.#inFlight++ === 0) this.#monitorResponses()
    const hasResponded = await wait
    if (hasResponded) this.#recordResponse()
    if (--this.#inFlight === 0) this.#stopChecking()
    return hasResponded
  }

  txn(txn: Txn, options?: TracedOptions): Promise<TxnOutcome> {
    return this.request((etcd, all) => etcd.txn(txn, all), options)
  }

  async *watch(keys: Keys, options: WatchOptions): AsyncGenerator<WatchBatch, void> {
    const traced = { ...options, traceRetry: this.#note }
    try {
      for await (const batch of this.#deps.etcd.watchBatches(keys, traced)) {
        this.#recordResponse()
        yield batch
      }
    } catch (error) {
      this.#note(error)
      throw error
    }
  }

  /** Resolves when the cluster has been unresponsive for `OUTAGE_MS`, or the signal aborts. */
  async untilUnresponsive(signal: AbortSignal): Promise<void> {
    for (let unresponsiveMs = 0; unresponsiveMs < OUTAGE_MS && !signal.aborted;) {
      const [responses, failures] = [this.#responses, this.#failures]
      await this.#deps.clock.sleep(CHECK_MS, signal)
      if (this.#responses > responses) unresponsiveMs = 0
      else if (this.#inFlight > 0 || this.#failures > failures) unresponsiveMs += CHECK_MS
    }
  }

  /**
   * Calls `onServerClosed` if the error is due to the closing of an in-process server. Such an
   * error looks like an outage, but no retry can succeed.
   */
  detectClosedServer(error: unknown): boolean {
    const isClosed = isOutage(error) && isClientShutdown(error)
    if (isClosed) this.#deps.onServerClosed(error)
    return isClosed
  }

  #monitorResponses(): void {
    this.#stopChecking = this.#deps.clock.after(CHECK_MS, () => {
      // Stop the timer once the database is closed, even if a quorum check is still pending.
      if (this.#deps.closed.aborted) return
      this.#unresponsiveMs += CHECK_MS
      if (this.#unresponsiveMs >= OUTAGE_MS && !this.#outage?.isReported)
        this.#noteFailure(this.#outage?.failure ?? this.#noResponseError())
      this.#monitorResponses()
    })
  }

  #noResponseError(): ClientError {
    const message = `no response from the cluster for ${this.#unresponsiveMs} ms`
    return new ClientError({ code: Code.DEADLINE_EXCEEDED, message })
  }

  readonly #note = (error: unknown): void => {
    if (this.detectClosedServer(error)) return
    if (isOutage(error)) this.#noteFailure(error)
    else if (error instanceof ClientError) this.#recordResponse()
  }

  #recordResponse(): void {
    this.#responses++
    this.#unresponsiveMs = 0
    this.#outage = null
  }

  #noteFailure(failure: unknown): void {
    const now = this.#deps.clock.now()
    const outage = (this.#outage ??= { since: now, failure, isReported: false })
    outage.failure = failure
    this.#failures++
    const isShort = Math.max(now - outage.since, this.#unresponsiveMs) < OUTAGE_MS
    // Report immediately if the cluster has never responded, because the address is probably wrong.
    if (outage.isReported || (this.#responses > 0 && isShort)) return
    outage.isReported = true
    this.#deps.report('the cluster does not answer, so calls are blocked', failure)
  }
}
