/**
 * Fairness for a slow body that loses to other processes. It publishes what it has read, and their
 * transactions that write there wait until it has ended. As with turns, safety never rests on this.
 */
import type { Pair } from '@coracle/etcd-client'
import { isTransient } from '../base/errors.ts'
import { pause, Scope } from '../base/waiting.ts'
import { contains, type Range, successor } from '../format/keys.ts'
import type { Attempt } from './attempt.ts'
import type { Call } from './call.ts'
import type { Snapshot } from './snapshot.ts'
import type { Store } from './store.ts'

/** In seconds: for so long, the reservation of a dead process stays. */
const TTL = 3

interface Reservation {
  readonly scope: Scope
  /** Of its publication. Only an earlier reservation holds up a later one, so none deadlocks. */
  revision: number
}

export class Reservations {
  readonly #store: Store
  readonly #own = new Map<Call, Reservation>()
  readonly #parsed = new WeakMap<Pair, readonly Range[]>()

  constructor(store: Store) {
    this.#store = store
  }

  /** Whether the latest attempt of the call writes what is reserved before it. */
  holdsUp(call: Call, { reservations }: Snapshot): boolean {
    const revision = this.#own.get(call)?.revision ?? Infinity
    return reservations.some(
      (pair) =>
        pair.createRevision < revision &&
        [...(call.attempt?.writes.keys() ?? [])].some((key) =>
          this.#parse(pair).some((range) => contains(range, key)),
        ),
    )
  }

  /** Replaces what the call has reserved. Resolves when the others can see it, or that has failed. */
  publish(call: Call, { reads, scans }: Attempt): Promise<void> {
    const { etcd, layout, closed, tasks, report } = this.#store
    const ranges = [
      ...Array.from(reads.keys(), (key) => ({ from: key, to: successor(key) })),
      ...scans.map(({ range }) => range),
    ]
    this.release(call)
    const own = { scope: new Scope(closed), revision: Infinity }
    const { signal } = own.scope
    this.#own.set(call, own)
    call.isPublished = true
    const hold = async (onPublished: () => void): Promise<void> => {
      await using lease = await etcd.lease(TTL, { signal })
      const key = layout.reservations + lease.id.toString(16)
      own.revision = (await etcd.put(key, JSON.stringify(ranges), { lease, signal })).revision
      onPublished()
      while (!signal.aborted) await pause(Infinity, signal)
    }
    return new Promise((resolve) => {
      const held = hold(resolve).catch((error: unknown) => {
        if (!signal.aborted && !isTransient(error))
          report('a slow transaction goes on without a reservation', error)
      })
      tasks.add(held.then(resolve))
    })
  }

  release(call: Call): void {
    this.#own.get(call)?.scope[Symbol.dispose]()
    this.#own.delete(call)
  }

  #parse(pair: Pair): readonly Range[] {
    const ranges = this.#parsed.get(pair) ?? parseRanges(pair)
    this.#parsed.set(pair, ranges)
    return ranges
  }
}

/** A key that another tool has written or copied reserves nothing. Without a lease it would never end. */
function parseRanges(pair: Pair): readonly Range[] {
  if (pair.lease === 0n) return []
  try {
    return (pair.json() as Range[]).filter(
      ({ from, to }) => typeof from === 'string' && typeof to === 'string',
    )
  } catch {
    return []
  }
}
