/**
 * An entry in a lock's wait queue. Keys use the same layout as etcd's Go client, `name/<lease id>`.
 * The key with the lowest create revision holds the lock.
 */
import { setMaxListeners } from 'node:events'
import { Code } from '@coracle/etcd-client'
import { AbortScope } from '@coracle/etcd-client/internal'
import { type Grant, LockLostError } from './grant.ts'
import type { Lock } from './options.ts'
import type { Pair, StoreLease } from './store.ts'
import { hasStoreCode, isStoreOutage, retry, RETRY_MS } from './waiting.ts'

const MAX_RELEASE_MS = 10_000
/** How long to wait for the lease to be revoked if the call was aborted or the lock was lost. */
export const SHORT_RELEASE_MS = 1_000

/**
 * An entry in a lock's wait queue.
 *
 * Each entry has its own lease. The key name is derived from the lease ID, so two entries with the
 * same lease would both hold the lock.
 *
 * Releasing the entry revokes its lease. This also prevents a delayed request from creating the key
 * after the release.
 */
export class QueueEntry {
  readonly #lock: Lock
  readonly #lease: StoreLease
  readonly #key: string
  readonly #ended = new AbortController()
  /** The fencing token, which is the key's create revision. It is 0 until the key is created. */
  #token = 0
  #watching: Promise<void> | undefined
  #hasReportedKey = false

  constructor(lock: Lock, lease: StoreLease) {
    this.#lock = lock
    this.#lease = lease
    this.#key = `${lock.name}/${lease.id.toString(16)}`
    // The holder may pass this signal to any number of concurrent calls.
    setMaxListeners(0, this.ended)
    const lose = (): void => this.#lose('its lease expired or was revoked', lease.ended.reason)
    if (lease.ended.aborted) lose()
    else lease.ended.addEventListener('abort', lose)
  }

  /**
   * Aborts when the lock is released or lost. If it was lost, the abort reason is a
   * {@link LockLostError}.
   */
  get ended(): AbortSignal {
    return this.#ended.signal
  }

  get isLost(): boolean {
    return this.ended.reason instanceof LockLostError
  }

  get grant(): Grant {
    const [key, token] = [this.#key, this.#token]
    return { key, token, held: { key, createRevision: token }, signal: this.ended }
  }

  /** Adds this request to the end of the lock's wait queue. */
  async join(value: string, signal: AbortSignal): Promise<void> {
    const { etcd } = this.#lock
    const key = this.#key
    const putIfAbsent = {
      compare: [{ key, createRevision: 0 }],
      success: [{ put: key, value, lease: this.#lease.id }],
      failure: [{ get: key }],
    }
    try {
      const { results, revision } = await retry(
        this.#lock.clock,
        () => etcd.txn(putIfAbsent, { signal }),
        signal,
      )
      this.#token = results[0]?.[0]?.createRevision ?? revision
      const own = { key, createRevision: this.#token, revision }
      this.#watching = waitForDeletion(this.#lock, own, this.ended).then(
        () => this.#lose('its key was deleted'),
        (error: unknown) => this.#lose('its key cannot be watched', error),
      )
    } catch (error) {
      if (hasStoreCode(error, Code.NOT_FOUND)) this.#lose('its lease expired or was revoked', error)
      throw error
    }
  }

  /** Returns the preceding key in the wait queue, or null if this request holds the lock. */
  async predecessor(signal: AbortSignal): Promise<SeenKey | null> {
    const { etcd, name } = this.#lock
    const lastTwo = { sortBy: 'createRevision', order: 'descending', limit: 2 } as const
    const options = { ...lastTwo, maxCreateRevision: this.#token, signal }
    const { pairs, revision } = await retry(
      this.#lock.clock,
      () => etcd.range({ prefix: `${name}/` }, options),
      signal,
    )
    const [own, before] = pairs
    this.#check(own ?? null)
    if (before === undefined) return null
    this.#reportIfUnrelated(before)
    return { key: before.key, createRevision: before.createRevision, revision }
  }

  /**
   * Checks that the lock is still held, and rejects with a {@link LockLostError} if it is not.
   * Reads the key from the cluster, because local state can be stale after a process pause.
   */
  async confirm(): Promise<void> {
    const signal = this.ended
    try {
      this.#check(
        await retry(this.#lock.clock, () => this.#lock.etcd.get(this.#key, { signal }), signal),
      )
    } catch (error) {
      this.#lose('its key cannot be read', error)
      signal.throwIfAborted()
    }
  }

  /**
   * Releases the lock. If the lock was lost or the signal aborted, this method returns after a
   * short wait and the release continues in the background.
   */
  async release(signal: AbortSignal | undefined): Promise<void> {
    const released = this.#revoke()
    if (!this.isLost && !signal?.aborted) return await released
    using waiting = new AbortScope()
    await Promise.race([released, this.#lock.clock.sleepOrThrow(SHORT_RELEASE_MS, waiting.signal)])
  }

  async #revoke(): Promise<void> {
    this.#ended.abort()
    await this.#watching
    try {
      await this.#lease.revoke({ timeoutMs: Math.min(this.#lease.ttl * 1_000, MAX_RELEASE_MS) })
    } catch (error) {
      this.#lock.report(
        `the release failed, so the lock will expire after its TTL of ${this.#lease.ttl} s`,
        error,
      )
    }
  }

  /**
   * Reports a key that no lock request created, and that may therefore never leave the queue. Such
   * a key can also have a lease, as the session keys of a database do.
   */
  #reportIfUnrelated({ keyText, lease }: Pair): void {
    if (this.#hasReportedKey || lease === undefined) return
    const { name, report } = this.#lock
    // The elections of the `etcd3` package write the lease ID in decimal.
    const lockKeys = [16, 10].map((radix) => `${name}/${lease.toString(radix)}`)
    if (lease !== 0n && lockKeys.includes(keyText)) return
    this.#hasReportedKey = true
    const problem = lease === 0n ? 'has no lease, so it never expires' : 'is not a lock key'
    report(
      `blocked by the key ${keyText}, which ${problem}`,
      `every key under ${name}/ counts as a waiter, so choose another name or prefix, or move those keys`,
    )
  }

  #check(own: Pair | null): void {
    if (own?.createRevision !== this.#token) this.#lose('its key was deleted')
    this.ended.throwIfAborted()
  }

  #lose(reason: string, cause?: unknown): void {
    if (this.ended.aborted) return
    const message = `the lock ${this.#lock.name} is lost, and another process may hold it: ${reason}`
    this.#ended.abort(new LockLostError(message, { cause }))
  }
}

/** A key, and the revision at which it was last known to exist. */
export interface SeenKey {
  readonly key: string | Uint8Array
  readonly createRevision: number
  readonly revision: number
}

/** Resolves once the key has been deleted. */
export async function waitForDeletion(
  { etcd, clock }: Lock,
  seen: SeenKey,
  signal: AbortSignal,
): Promise<void> {
  for (let { revision } = seen; ;) {
    try {
      for await (const { type } of etcd.watch(seen.key, { startRevision: revision + 1, signal }))
        if (type === 'delete') return
    } catch (error) {
      const isCompacted = hasStoreCode(error, Code.OUT_OF_RANGE)
      if (!isCompacted && !isStoreOutage(error)) throw error
    }
    await clock.sleepOrThrow(RETRY_MS, signal)
    const now = await retry(clock, () => etcd.range(seen.key, { signal }), signal)
    if (now.pairs[0]?.createRevision !== seen.createRevision) return
    revision = now.revision
  }
}
