/**
 * An in-process wait queue for each client and lock. Only the first local waiter joins the lock's
 * queue in the cluster. Entries in the cluster are expensive: each entry needs a lease, keep-alives
 * and two watches, and makes the queue slower to read.
 */
import { ClientError, Code, type EtcdClient } from '@coracle/etcd-client'
import { detached, onAbort } from '@coracle/etcd-client/carrier'
import type { Lock } from './options.ts'
import { isTransient } from './waiting.ts'

const MAX_WAITERS = 100_000

interface Call {
  /**
   * The request parameters as a string. When a call is aborted, the next call can reuse the
   * in-flight lock request if both calls have the same signature.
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

/** Queues by client and lock name. A queue exists only while it has an active request. */
const queues = new WeakMap<EtcdClient, Map<string, LocalQueue>>()

/** Whether this client has an in-flight request for the lock. */
export function isRequested({ etcd, name }: Lock): boolean {
  return queues.get(etcd)?.has(name) ?? false
}

/**
 * Sends the lock request after all earlier requests settle. The signal cancels the wait.
 *
 * If a call is aborted, the next waiter with the same parameters takes over the in-flight request.
 * Otherwise, every timeout would send the process to the back of the cluster's queue, and the
 * process could starve.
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
  const { arrivals } = queue
  let isPassedOn = false
  try {
    return await new Promise<Result>((resolve, reject) => {
      const stopListening = onAbort(signal, () => {
        isPassedOn = queue.nextSignature === signature && queue.admitNext(pending)
        if (isPassedOn) reject(signal?.reason)
        else pending.abort(signal?.reason)
      })
      // Remove the abort listener first, so the result cannot be delivered to two callers.
      ;(pending.result as Promise<Result>).finally(stopListening).then(resolve, reject)
    })
  } catch (error) {
    // Fail queued calls together during an outage, instead of letting them time out one by one.
    if (!signal?.aborted && isTransient(error)) queue.rejectFirst(arrivals, error)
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
  arrivals = 0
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
   * Waits to reach the head of the queue. If the previous call was aborted and its request can be
   * reused, returns that request.
   */
  async wait(name: string, { signature, signal }: Call): Promise<PendingRequest | null> {
    if (this.#waiters.size === this.#limit) {
      const message = `this client already has ${this.#limit} calls waiting for the lock ${name}`
      throw new ClientError({ code: Code.RESOURCE_EXHAUSTED, message })
    }
    let stopListening = (): void => {}
    return await new Promise<PendingRequest | null>((admit, reject) => {
      const waiter = { signature, number: ++this.arrivals, admit, reject }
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

  /** Rejects all waiters with a sequence number up to and including `arrivals`. */
  rejectFirst(arrivals: number, reason: unknown): void {
    for (const waiter of this.#waiters) {
      if (waiter.number > arrivals) return
      this.#waiters.delete(waiter)
      waiter.reject(reason)
    }
  }
}
