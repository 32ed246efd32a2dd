/** Retry and deadline handling for a single call or stream. */
import { Code } from '@coracle/etcd-protocol'
import { EtcdError } from '@coracle/etcd-protocol/errors'
import { omitUndefined } from '../arguments.ts'
import { onAbort } from './abort.ts'
import {
  type Carrier,
  type Connection,
  type Metadata,
  NotSentError,
  type PendingCall,
  type Stream,
} from './carrier.ts'
import { ClientError, markShutdown } from './client-error.ts'
import { after, type Environment } from './environment.ts'
import type { Login } from './login.ts'
import {
  LONG_RUNNING,
  methodOf,
  type Path,
  type Request,
  type Response,
  type Traits,
  traitsOf,
} from './methods.ts'
import { type CallOptions, checkCallOptions, type Settings, type TracedOptions } from './options.ts'
import { verdictOf } from './retry-policy.ts'

/** State shared by all of a client's calls. */
export interface Shared {
  readonly carrier: Carrier
  readonly environment: Environment
  readonly settings: Settings
  readonly login: Login | null
  /** Aborts with an EtcdError when the client shuts down. */
  readonly ended: AbortSignal
}

export interface OpenStream<P extends Path> {
  readonly connection: Connection
  /** The metadata used to open the stream, including the auth token. */
  readonly metadata: Metadata
  send(request: Request<P>): void
  next(): Promise<Response<P> | null>
}

interface Attempt {
  readonly path: Path
  readonly traits: Traits
  connection: Connection | null
  credentials: Metadata | null
  /** Set once the request may have reached a member. */
  sent: PendingCall | Stream | null
}

const FIRST_BACKOFF_MS = 10
const MAX_BACKOFF_MS = 500

/** Not safe for concurrent use: supports one attempt and one `wait` at a time. */
export class Attempts implements Disposable {
  /** When the latest request was sent. */
  sentAt = 0
  /** Whether the deadline has passed. */
  isExpired = false
  /**
   * If set, receives the in-flight call when the deadline expires. Otherwise the call is cancelled.
   */
  onOverdue: ((call: PendingCall) => void) | null = null
  readonly #shared: Shared
  readonly #options: TracedOptions
  readonly #login: Login | null
  readonly #releases: (() => void)[] = []
  #stopDeadline = (): void => {}
  /** Absolute deadline, or null once a stream is established. */
  #deadline: number | null
  #waitForReady: boolean
  #attempt: Attempt | null = null
  #failures = 0
  #lastFailure: ClientError | null = null
  /** Whether an earlier attempt may have been applied. */
  #isInDoubt = false
  #end: { readonly reason: unknown } | null = null
  #interrupt: (reason: unknown) => void = () => {}

  constructor(shared: Shared, options: CallOptions, names?: readonly string[]) {
    checkCallOptions(options, names)
    const { environment, settings, login, ended } = shared
    const { signal, timeoutMs = settings.timeoutMs, waitForReady = settings.waitForReady } = options
    this.#shared = shared
    this.#options = options
    this.#login = options.metadata?.['token'] === undefined ? login : null
    this.#waitForReady = waitForReady
    this.#deadline = environment.now() + timeoutMs
    this.#expireAfter(timeoutMs)
    this.endWith(signal)
    this.#releases.push(
      onAbort(ended, () => this.#finish(markShutdown(this.#errorOf(ended.reason as EtcdError)))),
    )
  }

  /** The connection of the latest attempt, unless that has failed. */
  get connection(): Connection | null {
    return this.#attempt?.connection ?? null
  }

  /** When the signal aborts, cancels the attempt and rejects `wait` with the abort reason. */
  endWith(signal: AbortSignal | undefined): void {
    if (signal) this.#releases.push(onAbort(signal, () => this.#finish(signal.reason)))
  }

  /** Sends the request, retrying until it succeeds or fails with a non-retryable error. */
  async call<P extends Path>(path: P, request: Request<P>): Promise<Response<P>> {
    const method = methodOf(path)
    const traits = traitsOf(path, request)
    const { namespace } = this.#shared.settings
    // Encode before the first await, so that the caller can reuse its buffers.
    const bytes =
      this.#options.encoded ??
      method.requests.encode(namespace.qualify(method.requestType, request))
    for (;;) {
      try {
        let response!: Promise<unknown>
        await this.#start(path, traits, (connection, metadata) => {
          const pending = connection.call(method, bytes, metadata)
          response = this.wait(pending.response)
          return pending
        })
        return namespace.stripPrefix(method.responseType, (await response) as Response<P>)
      } catch (error) {
        await this.recover(error)
      }
    }
  }

  /**
   * Opens a stream. The caller must pass stream errors to `recover`. Both `recover` and disposal
   * close the stream.
   */
  async open<P extends Path>(
    path: P,
    first?: Request<P>,
    { mayFragment = false }: { readonly mayFragment?: boolean } = {},
  ): Promise<OpenStream<P>> {
    const method = methodOf(path)
    const { namespace } = this.#shared.settings
    let route!: Pick<OpenStream<P>, 'connection' | 'metadata'>
    const stream = await this.#start(path, traitsOf(path, first ?? {}), (connection, metadata) => {
      route = { connection, metadata }
      return connection.open(method, metadata, mayFragment)
    })
    const send = (request: Request<P>): void =>
      stream.send(method.requests.encode(namespace.qualify(method.requestType, request)))
    if (first !== undefined) send(first)
    const next = async (): Promise<Response<P> | null> => {
      const response = (await this.wait(stream.next())) as Response<P> | null
      return response && namespace.stripPrefix(method.responseType, response)
    }
    return { ...route, send, next }
  }

  /** Marks the stream as established, which clears the deadline and resets the backoff. */
  established(): void {
    this.#stopDeadline()
    this.#deadline = null
    this.#waitForReady = true
    this.#failures = Math.min(this.#failures, 1)
  }

  /** Waits for the retry backoff. Rejects if the error is not retryable. */
  async recover(error: unknown): Promise<void> {
    const attempt = this.#attempt
    const failure = this.fail(error)
    if (attempt === null || !this.#mayRetry(attempt, failure)) throw failure
    const { environment, settings } = this.#shared
    if (this.#deadline !== null && LONG_RUNNING.has(attempt.path))
      this.#expireAfter(this.#deadline - environment.now())
    this.#lastFailure = failure
    settings.trace({ type: 'attempt-failed', method: attempt.path, error: failure })
    this.#options.traceRetry?.(failure)
    this.#failures += 1
    if (this.#failures === 1) return
    const backoffMs = Math.min(FIRST_BACKOFF_MS * 2 ** (this.#failures - 1), MAX_BACKOFF_MS)
    await this.#sleep((backoffMs * (1 + environment.random())) / 2)
  }

  /**
   * Cancels the attempt, fails over or invalidates the token if needed, and returns the user-facing
   * error. Rethrows non-RPC errors such as abort reasons.
   */
  fail(error: unknown): ClientError {
    this.throwIfEnded()
    const attempt = this.#attempt
    if (attempt === null || !(error instanceof EtcdError)) throw error
    const { outcome, remedy } = verdictOf(error)
    attempt.sent?.cancel()
    if (outcome === 'not-applied') attempt.sent = null
    if (remedy === 'next-endpoint') attempt.connection?.abandon()
    if (remedy === 'login') this.#login?.expire(attempt.credentials)
    const failure = error instanceof ClientError ? error : this.#errorOf(error)
    this.#isInDoubt = failure.outcome === 'unknown'
    this.#attempt = null
    return failure
  }

  /** Races the promise against the deadline, abort signals and client shutdown. */
  wait<Value>(promise: Promise<Value>): Promise<Value> {
    return new Promise((resolve, reject) => {
      this.#interrupt = reject
      if (this.#end !== null) reject(this.#end.reason)
      promise.then(resolve, reject)
    })
  }

  throwIfEnded(): void {
    if (this.#end !== null) throw this.#end.reason
  }

  [Symbol.dispose](): void {
    this.#stopDeadline()
    for (const release of this.#releases) release()
    this.#attempt?.sent?.cancel()
  }

  /** Calls `send` once a connection and an auth token are available. */
  async #start<Sent extends PendingCall | Stream>(
    path: Path,
    traits: Traits,
    send: (connection: Connection, metadata: Metadata) => Sent,
  ): Promise<Sent> {
    const { carrier, environment, settings } = this.#shared
    const attempt: Attempt = { path, traits, connection: null, credentials: null, sent: null }
    this.#attempt = attempt
    for (;;) {
      this.throwIfEnded()
      attempt.connection = carrier.ready()
      if (attempt.connection === null) await this.wait(carrier.connect())
      else if (this.#login?.credentials === null)
        await this.wait(this.#login.renew(attempt.connection))
      else break
    }
    if (LONG_RUNNING.has(path) && this.#options.timeoutMs === undefined) this.#stopDeadline()
    attempt.credentials = this.#login?.credentials ?? null
    this.sentAt = environment.now()
    const metadata = traits.needsLeader ? { hasleader: 'true' } : {}
    const own = this.#options.metadata && omitUndefined(this.#options.metadata)
    Object.assign(metadata, settings.metadata, attempt.credentials, own)
    return (attempt.sent = send(attempt.connection, metadata))
  }

  #mayRetry({ traits, connection }: Attempt, failure: ClientError): boolean {
    if (failure.outcome === 'unknown' && traits.effect === 'write') return false
    if (connection === null) return this.#waitForReady
    const { remedy } = verdictOf(failure)
    if (remedy === 'login') return this.#login !== null
    return remedy !== 'none' && (this.#options.retry ?? this.#shared.settings.retry)
  }

  async #sleep(delayMs: number): Promise<void> {
    let stop = (): void => {}
    const due = new Promise<void>((resolve) => {
      stop = after(this.#shared.environment, delayMs, resolve)
    })
    await this.wait(due).finally(stop)
  }

  #expireAfter(delayMs: number): void {
    this.#stopDeadline()
    this.#stopDeadline = after(this.#shared.environment, delayMs, () => this.#expire())
  }

  /**
   * If no request is in flight, reports the last failure, which is more informative than a timeout.
   */
  #expire(): void {
    const { timeoutMs = this.#shared.settings.timeoutMs } = this.#options
    const { connection } = this
    const { endpoint } = connection ?? this.#shared.carrier
    const message = `deadline exceeded: no response from ${endpoint} within ${timeoutMs} ms`
    const timeout = this.#errorOf({ code: Code.DEADLINE_EXCEEDED, message })
    this.isExpired = true
    const attempt = this.#attempt
    if (this.onOverdue !== null && attempt?.sent && 'response' in attempt.sent) {
      this.onOverdue(attempt.sent)
      attempt.sent = null
    }
    this.#finish(connection === null ? (this.#lastFailure ?? timeout) : timeout)
    connection?.abandon()
  }

  #finish(reason: unknown): void {
    this.#end ??= { reason }
    this.#interrupt(this.#end.reason)
    this[Symbol.dispose]()
  }

  #errorOf(status: Pick<EtcdError, 'code' | 'message'>): ClientError {
    const attempt = this.#attempt
    const isUnanswered =
      attempt !== null && attempt.sent !== null && attempt.traits.effect !== 'none'
    return new ClientError(status, {
      outcome: isUnanswered || this.#isInDoubt ? 'unknown' : 'not-applied',
      endpoint: attempt?.connection?.endpoint,
      connectErrors: status instanceof NotSentError ? status.connectErrors : undefined,
    })
  }
}
