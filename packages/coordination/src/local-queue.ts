/**
 * The calls of one client that wait for one lock. Only the first has a place in the cluster's queue,
 * where each place costs a lease, its keep-alives and two watches, and lengthens every read of the queue.
 */
import { ClientError, Code, type EtcdClient } from '@coracle/etcd-client'
import { onAbort } from '@coracle/etcd-client/carrier'
import type { Lock } from './options.ts'
import { isTransient } from './waiting.ts'

const MAX_WAITERS = 100_000

interface Waiter {
  /** Counts up in order of arrival. */
  readonly number: number
  admit(): void
  refuse(reason: unknown): void
}

/** By client and name. A queue exists for as long as one of its calls has the turn. */
const queues = new WeakMap<EtcdClient, Map<string, LocalQueue>>()

/** Whether a call of this client is asking the cluster for the lock. */
export function isRequested({ etcd, name }: Lock): boolean {
  return queues.get(etcd)?.has(name) ?? false
}

/** Makes the request when those of the earlier calls have settled. The signal ends the wait for that. */
export async function inTurn<Result>(
  { etcd, name }: Lock,
  signal: AbortSignal | undefined,
  request: () => Promise<Result>,
): Promise<Result> {
  signal?.throwIfAborted()
  const byName = queues.get(etcd) ?? new Map<string, LocalQueue>()
  const existing = byName.get(name)
  const queue = existing ?? new LocalQueue(MAX_WAITERS)
  queues.set(etcd, byName.set(name, queue))
  if (existing) await queue.wait(name, signal)
  const { arrivals } = queue
  try {
    return await request()
  } catch (error) {
    // Otherwise each call would wait out the timeouts of all before it, to learn of the same outage.
    if (!signal?.aborted && isTransient(error)) queue.refuseFirst(arrivals, error)
    throw error
  } finally {
    if (!queue.admitNext()) byName.delete(name)
  }
}

export class LocalQueue {
  arrivals = 0
  readonly #waiters = new Set<Waiter>()
  readonly #limit: number

  constructor(limit: number) {
    this.#limit = limit
  }

  async wait(name: string, signal: AbortSignal | undefined): Promise<void> {
    if (this.#waiters.size === this.#limit) {
      const message = `${this.#limit} calls of this client wait for the lock ${name} already`
      throw new ClientError({ code: Code.RESOURCE_EXHAUSTED, message })
    }
    let stopListening = (): void => {}
    await new Promise<void>((admit, refuse) => {
      const waiter = { number: ++this.arrivals, admit, refuse }
      this.#waiters.add(waiter)
      stopListening = onAbort(signal, () => {
        this.#waiters.delete(waiter)
        refuse(signal?.reason)
      })
    }).finally(() => stopListening())
  }

  /** False if nobody waits. */
  admitNext(): boolean {
    const [next] = this.#waiters
    next?.admit()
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
