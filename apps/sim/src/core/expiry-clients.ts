import type { KvStore } from '@coracle/kv-state-machine'
import { RaftError } from '@coracle/raft-core'
import type { World } from '../operator/world.ts'
import { type Call, type ExpiringKey, findViolation, refreshed, written } from './expiry-model.ts'

const KEYS = 40
const TTLS = [1, 2, 5, 12, 25, 45]
/** A call that takes longer belongs to a process that has crashed. */
const CALL_TIMEOUTS = 40

interface Parts {
  readonly world: World
  /** The true time of day. */
  readonly now: () => number
  /** The stores that can be called. */
  readonly stores: () => readonly KvStore[]
  readonly lateMs: number
}

/** The value that a call saw, unless it was a blind write, and the key's state after the call. */
interface Outcome {
  readonly seen?: string | null
  next(call: Call): ExpiringKey | null
}

/** Writes, refreshes and reads expiring keys on any member. Each key has one operation at a time. */
export class ExpiryClients {
  readonly #parts: Parts
  /** The keys without a call in flight. */
  readonly #idle = new Map<string, ExpiringKey | null>()
  #serial = 0

  constructor(parts: Parts) {
    this.#parts = parts
    while (this.#idle.size < KEYS) this.#addKey()
  }

  /** Call when a member deletes a lease. Reads alone would miss a slightly early deletion. */
  checkEndOf(lease: bigint): void {
    const now = this.#parts.now()
    for (const [name, key] of this.#idle)
      if (key?.lease === lease) this.#check(name, key, null, { calledAt: now, returnedAt: now })
  }

  /** Performs one operation on a random key. */
  async operate(): Promise<void> {
    const { world, now, stores } = this.#parts
    if (stores().length === 0 || this.#idle.size === 0) return
    const [name, key] = world.random.pick([...this.#idle])
    this.#idle.delete(name)
    const calledAt = now()
    const outcome = await Promise.race([
      this.#call(name, key).catch((error: unknown) => outcomeOf(error, key)),
      world.sleepTimeouts(CALL_TIMEOUTS).then(() => null),
    ])
    // A write with an unknown outcome can still be applied, so the key is abandoned.
    if (outcome === null) return this.#addKey()
    const call = { calledAt, returnedAt: now() }
    if (outcome.seen !== undefined) this.#check(name, key, outcome.seen, call)
    this.#idle.set(name, outcome.next(call))
  }

  async #call(name: string, key: ExpiringKey | null): Promise<Outcome | null> {
    const { world, stores } = this.#parts
    const { random, tally } = world
    const kv = random.pick(stores())
    const ttl = random.pick(TTLS)
    const value = `${++this.#serial}000`
    const operation = random.pick(['put', 'add', 'swap', 'get', 'get', 'refresh', 'refresh'])
    world.record(`client: ${operation}`, `${name} with TTL ${ttl} s at ${kv.node.id}`)
    if (operation === 'refresh') return await this.#refresh(name, ttl, key)
    if (operation === 'get') {
      const pair = await kv.get(name)
      tally.reads += 1
      const next = () => pair && key && { ...key, lease: pair.lease }
      return { seen: pair?.text ?? null, next }
    }
    if (operation === 'add') {
      const { value: sum } = await kv.add(name, 1, { ttl })
      if (sum === 1) return { seen: null, next: (call) => written('1', ttl, call) }
      return { seen: `${sum - 1}`, next: () => key && { ...key, value: `${sum}` } }
    }
    if (operation === 'swap') {
      const compare = [{ key: name, value: key?.value ?? '' }]
      const { succeeded } = await kv.txn({ compare, success: [{ put: name, value, ttl }] })
      if (!succeeded) return { seen: null, next: () => null }
      return { seen: key?.value ?? '', next: (call) => written(value, ttl, call) }
    }
    await kv.put(name, value, { ttl })
    tally.acknowledged += 1
    return { next: (call) => written(value, ttl, call) }
  }

  /** Refreshes a key on several members concurrently, like the parallel requests of a page. */
  async #refresh(name: string, ttl: number, key: ExpiringKey | null): Promise<Outcome | null> {
    const { world, stores } = this.#parts
    const results = await Promise.allSettled(
      Array.from({ length: world.random.pick([1, 1, 4]) }, () =>
        world.random.pick(stores()).get(name, { ttl }),
      ),
    )
    const pairs = results.flatMap((each) => (each.status === 'fulfilled' ? [each.value] : []))
    for (const each of results)
      if (each.status === 'rejected' && outcomeOf(each.reason, key) === null) return null
    if (pairs.length === 0) return { next: () => key }
    // If one call has seen the key, it must last, whatever the others saw.
    const pair = pairs.find((each) => each !== null) ?? null
    // Another call may have moved the key again.
    const lease = results.length === 1 ? (pair?.lease ?? null) : null
    const next = (call: Call) => pair && { ...refreshed(pair.text, ttl, call), lease }
    return { seen: pair?.text ?? null, next }
  }

  #check(name: string, key: ExpiringKey | null, seen: string | null, call: Call): void {
    const violation = findViolation(key, seen, call, this.#parts.lateMs)
    if (violation !== null) this.#parts.world.violated(violation[0], `${name} ${violation[1]}`)
  }

  /** The name sorts before the numbered keys that a host reads. */
  #addKey(): void {
    this.#idle.set(`#${++this.#serial}`, null)
  }
}

/** Returns null if a failed call may have had an effect. Later calls check the claim that it had none. */
function outcomeOf(error: unknown, key: ExpiringKey | null): Outcome | null {
  if (!(error instanceof RaftError)) throw error
  const hadNoEffect =
    ['PROPOSAL_DROPPED', 'UNAVAILABLE'].includes(error.code) || error.reason === 'no-effect'
  return hadNoEffect ? { next: () => key } : null
}
