/**
 * Requests that wait for the cluster: their limits, the request timeout, and the errors that clients
 * get.
 *
 * There is no AbortSignal for each request: creating one costs a tenth of a put. Instead, all pending
 * requests are checked several times per timeout, and the node checks whether a command is still
 * wanted before it sends it on. A request that is canceled or times out here counts as pending until
 * the node has completed it, so that the limits also bound the node's memory.
 */
import type { Environment } from '@coracle/raft-core'
import * as errors from '../../protocol/errors.ts'
import type { EtcdError, FailureContext } from '../../protocol/errors.ts'
import type { Cancellable } from './call.ts'
import type { Leadership } from './leadership.ts'
import type { EtcdLimits } from '../options/limits.ts'

export interface ClusterRequest<Answer> {
  readonly call: Cancellable
  /** The memory that this request takes while it is pending. */
  readonly bytes: number
  /**
   * Sends the request to the node. `isWanted` tells whether the client still waits; if not, nothing
   * new should be started.
   */
  readonly send: (isWanted: () => boolean) => Promise<Answer>
  /** Translates an error of `send` for the client. */
  readonly toError: (error: unknown, context: FailureContext) => EtcdError
  /** The counts to add this request to. */
  readonly counts?: RequestCounts
}

/** Counts of requests of one kind. */
export interface RequestCounts {
  /** Not completed by the node yet. */
  pending: number
  /** Completed with an error. */
  failed: number
  /** Those that failed because of a timeout. */
  timedOut: number
}

/** Gets the time for which a call has waited, before the call goes on. */
export type WaitObserver = (call: Cancellable, ms: number) => void

export interface PendingRequests extends Disposable {
  onWaited: WaitObserver | null
  /** Sends a request and resolves with the result. Rejects with an {@link EtcdError} in all cases. */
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
  /** Its index among the waiting requests; -1 if its client no longer waits. */
  slot: number
}

export function zeroCounts(): RequestCounts {
  return { pending: 0, failed: 0, timedOut: 0 }
}

/** Timeouts are late by at most 5%. */
const CHECKS_PER_TIMEOUT = 20

class Pending implements PendingRequests {
  onWaited: WaitObserver | null = null
  readonly #leadership: Leadership
  readonly #limits: EtcdLimits
  readonly #environment: Environment
  /**
   * In any order. Not a Set: V8 links its outgrown tables, which keep deleted items alive until the
   * next full garbage collection.
   */
  readonly #waiting: PendingRequest[] = []
  /** Requests that the node has not completed, whether or not their clients still wait. */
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
    bytes,
    send,
    toError,
    counts = zeroCounts(),
  }: ClusterRequest<Answer>): Promise<Answer> {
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
      send(() => !call.cancelled && request.slot >= 0).then(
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

  /** Returns whether the client still waited. */
  #end(request: PendingRequest, bytes: number): boolean {
    this.#requests -= 1
    this.#bytes -= bytes
    request.counts.pending -= 1
    return this.#stopWaiting(request)
  }

  /** Returns whether the client still waited. */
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
