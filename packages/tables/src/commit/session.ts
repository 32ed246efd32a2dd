/** Sends commit requests. If a response is lost, determines whether the commit was applied. */
import {
  ClientError,
  Code,
  type GrantedLease,
  type Operation,
  type Pair,
} from '@coracle/etcd-client'
import { hasCode, isFull } from '@coracle/etcd-client/internal'
import { assert } from '../base/assert.ts'
import { unknownOutcome } from '../base/errors.ts'
import { retryTransient } from '../base/waiting.ts'
import type { Batch } from './batch.ts'
import { FAIL_FAST, CLEAN_UP } from './cluster-link.ts'
import type { Store } from './store.ts'

/**
 * Session lease TTL in seconds. Commits are sent only during the first half of the TTL, which
 * leaves time to look up the outcome if a response is lost.
 */
const SESSION_TTL = 600
/**
 * The interval in seconds at which the lease for idempotency records is rotated. It is also rotated
 * after `RESULTS_PER_LEASE` records. The server deletes the records when their lease expires.
 */
const RESULT_LEASE_SECONDS = 60
const RESULTS_PER_LEASE = 1_000
const FENCED = 'fenced'

interface SessionKey {
  readonly key: string
  readonly lease: bigint
  readonly usableUntil: number
  modRevision: number
  commits: number
}

/**
 * Provides exactly-once commits. Each process has a session key, and every commit writes its
 * sequence number to that key with a compare-and-swap. If a response is lost, the key's value shows
 * whether the commit was applied. Overwriting the key prevents a delayed commit from being applied
 * later.
 */
export class Session {
  readonly #store: Store
  #own: SessionKey | null = null
  #results: { readonly lease: bigint; readonly usableUntil: number; count: number } | null = null

  constructor(store: Store) {
    this.#store = store
  }

  /** Acquires the leases needed to commit the batch. */
  async prepare(batch: Batch): Promise<void> {
    const { layout, idempotencyTtl, clock } = this.#store
    const now = clock.now()
    if (this.#own === null || now > this.#own.usableUntil) {
      const { id } = await this.#grant(SESSION_TTL)
      const [key, usableUntil] = [layout.sessions + id.toString(16), now + SESSION_TTL * 500]
      this.#own = { key, lease: id, usableUntil, modRevision: 0, commits: 0 }
    }
    const results = this.#results
    if (results !== null && now < results.usableUntil && results.count < RESULTS_PER_LEASE) return
    if (![...batch.writes.keys()].some((key) => key.startsWith(layout.results))) return
    const { id } = await this.#grant(idempotencyTtl + RESULT_LEASE_SECONDS)
    this.#results = { lease: id, usableUntil: now + RESULT_LEASE_SECONDS * 1_000, count: 0 }
  }

  /**
   * Commits a batch. Call `prepare` first. Returns true on success, or false if the commit
   * definitely failed and can be retried. Throws the client's error if the request was rejected.
   * Throws OUTCOME_UNKNOWN if the signal aborts before the outcome is known.
   */
  async commit(batch: Batch, signal: AbortSignal): Promise<boolean> {
    const own = this.#own
    assert(own !== null, 'a batch must be prepared before it is committed')
    const { key, lease, modRevision } = own
    const value = String(++own.commits)
    const txn = {
      compare: [{ key, modRevision }, ...batch.conditions.values()],
      success: [
        { put: key, value, lease },
        ...Array.from(batch.writes, (write) => this.#toOperation(write)),
      ],
      failure: [{ get: key }],
    }
    try {
      const { succeeded, revision, results } = await this.#store.link.txn(txn, {
        ...FAIL_FAST,
        signal,
        rest: () => this.#store.pacer.yield(),
      })
      if (succeeded) this.#store.link.lastCommit = own.modRevision = revision
      // A failed comparison does not always mean a conflict. A proxy may have sent the request
      // twice, so check whether the first request committed.
      return succeeded || this.#adopt(own, results[0]?.[0])
    } catch (error) {
      if (error instanceof ClientError && error.outcome === 'not-applied') {
        if (!hasCode(error, Code.NOT_FOUND)) throw error
        // The lease no longer exists, because it was revoked or the cluster was restored from a
        // backup. Open a new session on the next attempt.
        this.#own = this.#results = null
        return false
      }
      return await this.#resolve(own, error, signal)
    }
  }

  /** Revokes the session lease on a best-effort basis. A later commit opens a new session. */
  async close(): Promise<void> {
    const own = this.#own
    this.#own = null
    if (own !== null)
      await Promise.allSettled([this.#store.etcd.leases.revoke(own.lease, CLEAN_UP)])
  }

  #grant(ttl: number): Promise<GrantedLease> {
    return this.#store.link.request((etcd, options) => etcd.leases.grant(ttl, options), FAIL_FAST)
  }

  async #resolve(own: SessionKey, failure: unknown, signal: AbortSignal): Promise<boolean> {
    const { link, clock } = this.#store
    const { key, lease, modRevision } = own
    // Normally the session key is overwritten, so that a delayed commit cannot be applied later.
    // After a quota error, only read the key. The commit is no longer in flight, and the server
    // would reject the write.
    const wasFull = isFull(failure)
    const get = { get: key }
    const fence = {
      compare: [{ key, modRevision }],
      success: [{ put: key, value: FENCED, lease }, get],
      failure: [get],
    }
    let pair: Pair | undefined
    try {
      const { results } = await retryTransient(
        clock,
        () => link.txn(wasFull ? { success: [get] } : fence, { signal }),
        signal,
      )
      pair = results.at(-1)?.[0]
      if (pair === undefined && !(wasFull && modRevision === 0))
        throw new Error(`the session key ${key} no longer exists`)
    } catch (cause) {
      this.#store.tasks.add(this.close())
      throw unknownOutcome(signal.aborted ? failure : cause)
    }
    const isCommitted = this.#adopt(own, pair)
    if (wasFull && !isCommitted) throw new ClientError(failure as ClientError)
    return isCommitted
  }

  /**
   * Updates the cached revision of the session key. Returns true if the key's value shows that the
   * latest commit was applied.
   */
  #adopt(own: SessionKey, pair: Pair | undefined): boolean {
    own.modRevision = pair?.modRevision ?? 0
    if (pair?.text !== String(own.commits)) return false
    this.#store.link.lastCommit = pair.modRevision
    return true
  }

  #toOperation([key, value]: [string, string | undefined]): Operation {
    if (value === undefined) return { delete: key }
    if (this.#results === null || !key.startsWith(this.#store.layout.results))
      return { put: key, value }
    this.#results.count++
    return { put: key, value, lease: this.#results.lease }
  }
}
