/**
 * Size limits for commit requests. A Coracle server reports its limits. etcd does not, so etcd's
 * defaults are assumed unless the `limits` option is set.
 */
import { Code, type EtcdClient } from '@coracle/etcd-client'
import { type Clock, hasCode, isOutage } from '@coracle/etcd-client/internal'
import { FAIL_FAST } from './cluster-link.ts'

export interface Sizes {
  readonly maxTxnOps: number
  readonly maxRequestBytes: number
}

export type GivenSizes = { readonly [Name in keyof Sizes]?: number | undefined }

export const ETCD_SIZES: Sizes = { maxTxnOps: 128, maxRequestBytes: 1_572_864 }
export const MIN_SIZES: Sizes = { maxTxnOps: 16, maxRequestBytes: 16_384 }
const TIMEOUT_MS = 2_000
const MAX_AGE_MS = 60_000
const AFTER_FAILURE_MS = 1_000

export interface LimitsDeps {
  readonly etcd: EtcdClient
  readonly clock: Clock
  readonly closed: AbortSignal
  /** Sends a read request that blocks until the cluster is available. */
  readonly probe: () => Promise<unknown>
}

export class Limits {
  readonly #deps: LimitsDeps
  readonly #given: GivenSizes
  #reported = ETCD_SIZES
  #fetchedAt: number
  #hasFailed = false
  #fetching: Promise<void> | null = null

  constructor(deps: LimitsDeps, given: GivenSizes) {
    this.#deps = deps
    this.#given = given
    const areGiven = given.maxTxnOps !== undefined && given.maxRequestBytes !== undefined
    this.#fetchedAt = areGiven ? Infinity : -Infinity
  }

  get(name: keyof Sizes): number {
    return this.#given[name] ?? Math.max(this.#reported[name], MIN_SIZES[name])
  }

  /**
   * Refreshes the cached limits in the background if they are stale. If the limits have never been
   * fetched, returns a promise that the caller must await.
   */
  keepFresh(): Promise<void> | null {
    const fetching = this.refresh(this.#hasFailed ? AFTER_FAILURE_MS : MAX_AGE_MS)
    return this.#fetchedAt === -Infinity ? fetching : null
  }

  /**
   * Fetches the server's limits. Returns null without fetching if the cached limits are newer than
   * `maxAgeMs`. Never rejects.
   */
  refresh(maxAgeMs: number): Promise<void> | null {
    if (this.#fetching === null && this.#deps.clock.now() - this.#fetchedAt > maxAgeMs)
      this.#fetching = this.#load().finally(() => (this.#fetching = null))
    return this.#fetching
  }

  /**
   * Loads the server's limits. If the cluster is unavailable at startup, waits and tries again,
   * because the fallback limits (etcd's defaults) may be too low.
   */
  async #load(): Promise<void> {
    await this.#fetch()
    if (this.#hasFailed && this.#fetchedAt === -Infinity) {
      const [probed] = await Promise.allSettled([this.#deps.probe()])
      if (probed.status === 'rejected' && isOutage(probed.reason)) return
      await this.#fetch()
    }
    this.#fetchedAt = this.#deps.clock.now()
  }

  /**
   * Fetches the server's limits. If the request fails, the cached limits are kept. The error is not
   * reported here, because the next commit will fail with the same error.
   */
  async #fetch(): Promise<void> {
    const { etcd, closed } = this.#deps
    this.#hasFailed = false
    try {
      const options = { signal: closed, timeoutMs: TIMEOUT_MS, ...FAIL_FAST }
      const response = await etcd.raw.call('coracle.Inspection/Limits', {}, options)
      this.#reported = {
        maxTxnOps: response.max_txn_ops,
        maxRequestBytes: response.max_request_bytes,
      }
    } catch (error) {
      if (hasCode(error, Code.UNIMPLEMENTED)) this.#reported = ETCD_SIZES
      this.#hasFailed = isOutage(error)
    }
  }
}
