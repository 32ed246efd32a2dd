/**
 * Tracks requests that are waiting for Raft, and enforces their limits and timeouts.
 *
 * Cancellation is detected by polling, because an AbortSignal per request would make puts 10% more
 * expensive. This module polls on a timer, and the node checks before it forwards a command.
 *
 * A request that is cancelled or times out still uses memory in the node, so it counts towards the
 * limits until the node finishes it.
 */
import type { Environment } from '@coracle/raft-core'
import * as errors from '../../protocol/errors.ts'
import type { EtcdError, FailureContext } from '../../protocol/errors.ts'
import type { Cancellable } from './call.ts'
import type { Leadership } from './leadership.ts'
import type { EtcdLimits } from '../options/limits.ts'

export interface ClusterRequest<Answer> {
  readonly call: Cancellable
  /** The size of the proposed command, if any. It counts if it exceeds the call's request. */
  readonly commandBytes?: number
  /** Submits the request to the node. No new work should start once `isWanted` returns false. */
  readonly send: (isWanted: () => boolean) => Promise<Answer>
  /** Maps an error from `send` to a client-facing error. */
  readonly toError: (error: unknown, context: FailureContext) => EtcdError
  /** The counters to update for this request. */
  readonly counts?: RequestCounts
}

/** Counters for one request type. */
export interface RequestCounts {
  /** Requests still in flight. */
  pending: number
  /** Requests that failed. */
  failed: number
  /** Requests that failed with a timeout. */
  timedOut: number
}

/** Called when a request stops waiting for Raft, with the wait time in milliseconds. */
export type WaitObserver = (call: Cancellable, ms: number) => void

export interface PendingRequests extends Disposable {
  onWaited: WaitObserver | null
  /**
   * Sends a request and resolves with the result. Any failure is converted to an {@link EtcdError}.
   */
  run<Answer>(request: ClusterRequest<Answer>): Promise<Answer>
}

export function pendingRequests(
  leadership: Leadership,
  limits: EtcdLimits,
  environment: Environment,
): PendingRequests {
  return new Pending(leadership, limits, environment)
}

interface PendingRequest {
  readonly call: Cancellable
  readonly reject: (reason: EtcdError) => void
  readonly counts: RequestCounts
  readonly since: number
  /** The number of leader changes when the request started. */
  readonly changes: number
  /** Index in the waiting list, or -1 once removed. */
  slot: number
}

export function zeroCounts(): RequestCounts {
  return { pending: 0, failed: 0, timedOut: 0 }
}

/**
 * How many times per timeout period to check for expired requests. With 20 checks, a request times
 * out at most 5% late.
 */
const CHECKS_PER_TIMEOUT = 20

class Pending implements PendingRequests {
  onWaited: WaitObserver | null = null
  readonly #leadership: Leadership
  readonly #limits: EtcdLimits
  readonly #environment: Environment
  /**
   * The requests that are waiting, in no particular order. This is an array because a Set in V8 can
   * keep deleted entries alive until the next full garbage collection.
   */
  readonly #waiting: PendingRequest[] = []
  /** The number of in-flight requests, including cancelled requests. */
  #requests = 0
  #bytes = 0
  readonly #stopChecking: () => void

  constructor(leadership: Leadership, limits: EtcdLimits, environment: Environment) {
    this.#leadership = leadership
    this.#limits = limits
    this.#environment = environment
    const intervalMs = Math.ceil(limits.requestTimeoutMs / CHECKS_PER_TIMEOUT)
    this.#stopChecking = environment.every(intervalMs, () => this.#checkAll())
  }

  run<Answer>({
    call,
    commandBytes = 0,
    send,
    toError,
    counts = zeroCounts(),
  }: ClusterRequest<Answer>): Promise<Answer> {
    const bytes = Math.max(commandBytes, call.requestBytes ?? 0)
    const { maxPendingRequests, maxPendingBytes } = this.#limits
    if (this.#requests >= maxPendingRequests || this.#bytes + bytes > maxPendingBytes)
      return Promise.reject(errors.tooManyRequests)
    if (call.cancelled) return Promise.reject(errors.canceled)
    const { changes } = this.#leadership
    this.#requests += 1
    counts.pending += 1
    this.#bytes += bytes
    return new Promise((resolve, reject) => {
      const request: PendingRequest = {
        call,
        reject,
        counts,
        since: this.#environment.now(),
        changes,
        slot: this.#waiting.length,
      }
      this.#waiting.push(request)
      send(() => !call.cancelled && !call.isWithdrawn && request.slot >= 0).then(
        (answer) => {
          this.#end(request, bytes)
          return resolve(answer)
        },
        (error: unknown) => {
          const reason = call.cancelled ? errors.canceled : toError(error, this.#context(request))
          if (this.#end(request, bytes)) countFailure(counts, reason)
          return reject(reason)
        },
      )
    })
  }

  [Symbol.dispose](): void {
    this.#stopChecking()
    for (const request of this.#waiting.slice()) this.#abort(request, errors.stopped)
  }

  /**
   * Removes a completed request from the limits. Returns false if it had already timed out or been
   * cancelled.
   */
  #end(request: PendingRequest, bytes: number): boolean {
    this.#requests -= 1
    this.#bytes -= bytes
    request.counts.pending -= 1
    return this.#stopWaiting(request)
  }

  /** Removes a request from the waiting list. Returns false if it was already removed. */
  #stopWaiting(request: PendingRequest): boolean {
    const { slot } = request
    if (slot < 0) return false
    const last = this.#waiting.pop() as PendingRequest
    if (last !== request) this.#waiting[slot] = last
    last.slot = slot
    request.slot = -1
    this.onWaited?.(request.call, this.#environment.now() - request.since)
    return true
  }

  #checkAll(): void {
    const deadline = this.#environment.now() - this.#limits.requestTimeoutMs
    for (const request of this.#waiting.slice()) {
      if (request.call.cancelled) this.#abort(request, errors.canceled)
      else if (request.since <= deadline)
        this.#abort(request, errors.timeoutError(this.#context(request)))
    }
  }

  #abort(request: PendingRequest, reason: EtcdError): void {
    this.#stopWaiting(request)
    countFailure(request.counts, reason)
    request.reject(reason)
  }

  #context(request: PendingRequest): FailureContext {
    return {
      hasLeader: this.#leadership.leader !== null,
      leaderChanged: this.#leadership.changes !== request.changes,
    }
  }
}

function countFailure(counts: RequestCounts, reason: EtcdError): void {
  counts.failed += 1
  if (errors.isTimeout(reason)) counts.timedOut += 1
}
