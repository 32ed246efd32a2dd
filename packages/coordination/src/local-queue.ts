/**
 * Queues a client's concurrent calls for the same lock in memory, and sends one request at a time
 * to the cluster.
 *
 * Waiting in the cluster is expensive. Each waiter needs a lease, keep-alives and two watches, and
 * adds a key that other waiters must scan.
 */
import { ClientError, Code } from '@coracle/etcd-client'
import { detached, onAbort } from '@coracle/etcd-client/internal'
import type { Lock } from './options.ts'
import type { Store } from './store.ts'
import { isStoreOutage } from './waiting.ts'

const MAX_WAITERS = 100_000

interface Call {
  /**
   * The call's parameters, serialised for comparison. A call can reuse another call's lock request
   * only if their signatures match.
   */
  readonly signature: string
  readonly signal?: AbortSignal | undefined
}

/** An in-flight lock request. */
interface PendingRequest {
  readonly result: Promise<unknown>
  abort(reason: unknown): void
}

interface Waiter {
  readonly signature: string
  /** The waiter's sequence number, assigned in order of arrival. */
  readonly number: number
  admit(inherited: PendingRequest | null): void
  reject(reason: unknown): void
}

/**
 * The wait queues, indexed by client and then by lock name. A queue is removed when its last
 * request settles.
 */
const queues = new WeakMap<Store, Map<string, LocalQueue>>()

/** Whether this client has an in-flight request for the lock. */
export function isRequested({ etcd, name }: Lock): boolean {
  return queues.get(etcd)?.has(name) ?? false
}

/**
 * Sends a lock request once this client's earlier requests for the same lock have settled. The
 * signal cancels the wait.
 *
 * If a call is aborted and the next call has the same parameters, the next call reuses the
 * in-flight request. The client thus keeps its position in the cluster's wait queue. Otherwise, a
 * client with short timeouts might never acquire the lock.
 */
export async function requestInOrder<Result>(
  { etcd, name }: Lock,
  call: Call,
  request: (signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const { signal, signature } = call
  signal?.throwIfAborted()
  const byName = queues.get(etcd) ?? new Map<string, LocalQueue>()
  const existing = byName.get(name)
  const queue = existing ?? new LocalQueue(MAX_WAITERS)
  queues.set(etcd, byName.set(name, queue))
  const inherited = existing ? await queue.wait(name, call) : null
  const pending = inherited ?? start(request)
  const { lastSequence } = queue
  let isPassedOn = false
  try {
    return await new Promise<Result>((resolve, reject) => {
      const stopListening = onAbort(signal, () => {
        isPassedOn = queue.nextSignature === signature && queue.admitNext(pending)
        if (isPassedOn) reject(signal?.reason)
        else pending.abort(signal?.reason)
      })
      // Remove the abort listener before resolving. Otherwise a late abort could pass the acquired
      // lock to a second caller.
      ;(pending.result as Promise<Result>).finally(stopListening).then(resolve, reject)
    })
  } catch (error) {
    // Fail queued calls together during an outage, instead of letting them time out one by one.
    if (!signal?.aborted && isStoreOutage(error)) queue.rejectUpTo(lastSequence, error)
    throw error
  } finally {
    if (!isPassedOn && !queue.admitNext()) byName.delete(name)
  }
}

/**
 * Starts a request outside the caller's async context, because another caller may reuse the
 * request.
 */
function start(request: (signal: AbortSignal) => Promise<unknown>): PendingRequest {
  const controller = new AbortController()
  const result = detached(() => request(controller.signal))
  return { result, abort: (reason) => controller.abort(reason) }
}

export class LocalQueue {
  lastSequence = 0
  readonly #waiters = new Set<Waiter>()
  readonly #limit: number

  constructor(limit: number) {
    this.#limit = limit
  }

  /** The next waiter's request parameters, or undefined if the queue is empty. */
  get nextSignature(): string | undefined {
    const [next] = this.#waiters
    return next?.signature
  }

  /**
   * Waits until this call is first in the queue. Returns the previous call's in-flight request if
   * this call should reuse it, or null if a new request is needed.
   */
  async wait(name: string, { signature, signal }: Call): Promise<PendingRequest | null> {
    if (this.#waiters.size === this.#limit) {
      const message = `this client already has ${this.#limit} calls waiting for the lock ${name}`
      throw new ClientError({ code: Code.RESOURCE_EXHAUSTED, message })
    }
    let stopListening = (): void => {}
    return await new Promise<PendingRequest | null>((admit, reject) => {
      const waiter = { signature, number: ++this.lastSequence, admit, reject }
      this.#waiters.add(waiter)
      stopListening = onAbort(signal, () => {
        this.#waiters.delete(waiter)
        reject(signal?.reason)
      })
    }).finally(() => stopListening())
  }

  /** Wakes the next waiter. Returns false if the queue is empty. */
  admitNext(inherited: PendingRequest | null = null): boolean {
    const [next] = this.#waiters
    next?.admit(inherited)
    return next !== undefined && this.#waiters.delete(next)
  }

  /** Rejects all waiters whose sequence number is at most `lastSequence`. */
  rejectUpTo(lastSequence: number, reason: unknown): void {
    for (const waiter of this.#waiters) {
      if (waiter.number > lastSequence) return
      this.#waiters.delete(waiter)
      waiter.reject(reason)
    }
  }
}
