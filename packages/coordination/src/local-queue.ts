/**
 * The calls of one client that wait for one lock. Only the first has a place in the cluster's queue,
 * where each place costs a lease, its keep-alives and two watches, and lengthens every read of the queue.
 */
import { ClientError, Code, type EtcdClient } from '@coracle/etcd-client'
import { detached, onAbort } from '@coracle/etcd-client/carrier'
import type { Lock } from './options.ts'
import { isTransient } from './waiting.ts'

const MAX_WAITERS = 100_000

interface Call {
  /** Calls with the same terms make the same request, so that one can take over from another. */
  readonly terms: string
  readonly signal?: AbortSignal | undefined
}

/** A request that is under way at the cluster. */
interface PendingRequest {
  readonly result: Promise<unknown>
  abort(reason: unknown): void
}

interface Waiter {
  readonly terms: string
  /** Counts up in order of arrival. */
  readonly number: number
  admit(inherited: PendingRequest | null): void
  refuse(reason: unknown): void
}

/** By client and name. A queue exists for as long as one of its calls has the turn. */
const queues = new WeakMap<EtcdClient, Map<string, LocalQueue>>()

/** Whether a call of this client is asking the cluster for the lock. */
export function isRequested({ etcd, name }: Lock): boolean {
  return queues.get(etcd)?.has(name) ?? false
}

/**
 * Makes the request when those of the earlier calls have settled. The signal ends the wait.
 *
 * A call that gives up leaves its request to the next one, if that has the same terms. Otherwise a process
 * whose calls have timeouts would go to the end of the cluster's queue at each, and might never be first.
 */
export async function inTurn<Result>(
  { etcd, name }: Lock,
  call: Call,
  request: (signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const { signal, terms } = call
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
        isPassedOn = queue.nextTerms === terms && queue.admitNext(pending)
        if (isPassedOn) reject(signal?.reason)
        else pending.abort(signal?.reason)
      })
      // The listener goes first, so that no result is both taken and passed on.
      ;(pending.result as Promise<Result>).finally(stopListening).then(resolve, reject)
    })
  } catch (error) {
    // Otherwise each call would wait out the timeouts of all before it, to learn of the same outage.
    if (!signal?.aborted && isTransient(error)) queue.refuseFirst(arrivals, error)
    throw error
  } finally {
    if (!isPassedOn && !queue.admitNext()) byName.delete(name)
  }
}

/** The request may outlive the call that starts it, and serve another. */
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

  /** Undefined if nobody waits. */
  get nextTerms(): string | undefined {
    const [next] = this.#waiters
    return next?.terms
  }

  /** Resolves when the call has the turn, with the request that the one before has left to it. */
  async wait(name: string, { terms, signal }: Call): Promise<PendingRequest | null> {
    if (this.#waiters.size === this.#limit) {
      const message = `${this.#limit} calls of this client wait for the lock ${name} already`
      throw new ClientError({ code: Code.RESOURCE_EXHAUSTED, message })
    }
    let stopListening = (): void => {}
    return await new Promise<PendingRequest | null>((admit, refuse) => {
      const waiter = { terms, number: ++this.arrivals, admit, refuse }
      this.#waiters.add(waiter)
      stopListening = onAbort(signal, () => {
        this.#waiters.delete(waiter)
        refuse(signal?.reason)
      })
    }).finally(() => stopListening())
  }

  /** False if nobody waits. */
  admitNext(inherited: PendingRequest | null = null): boolean {
    const [next] = this.#waiters
    next?.admit(inherited)
    return next !== undefined && this.#waiters.delete(next)
  }

  /** Refuses those that still wait of the first so many arrivals. */
  refuseFirst(arrivals: number, reason: unknown): void {
    for (const waiter of this.#waiters) {
      if (waiter.number > arrivals) return
      this.#waiters.delete(waiter)
      waiter.refuse(reason)
    }
  }
}
