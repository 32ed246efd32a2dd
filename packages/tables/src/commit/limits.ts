/**
 * Commit size limits. Coracle servers report their limits. For etcd, they come from the options or
 * etcd's defaults.
 */
import { Code, type EtcdClient } from '@coracle/etcd-client'
import type { Clock } from '@coracle/etcd-client/carrier'
import { hasCode, isOutage } from '../base/errors.ts'
import { AT_ONCE } from './link.ts'

export interface Sizes {
  readonly maxTxnOps: number
  readonly maxRequestBytes: number
}

export type GivenSizes = { readonly [Name in keyof Sizes]?: number | undefined }

export const ETCD_SIZES: Sizes = { maxTxnOps: 128, maxRequestBytes: 1_572_864 }
export const LEAST_SIZES: Sizes = { maxTxnOps: 16, maxRequestBytes: 16_384 }
const TIMEOUT_MS = 2_000
const MAX_AGE_MS = 60_000
const AFTER_FAILURE_MS = 1_000

export interface LimitsParts {
  readonly etcd: EtcdClient
  readonly clock: Clock
  readonly closed: AbortSignal
  /** Performs a read that waits until the cluster is available. */
  readonly probe: () => Promise<unknown>
}

export class Limits {
  readonly #parts: LimitsParts
  readonly #given: GivenSizes
  #learnt = ETCD_SIZES
  #askedAt: number
  #hasFailed = false
  #asking: Promise<void> | null = null

  constructor(parts: LimitsParts, given: GivenSizes) {
    this.#parts = parts
    this.#given = given
    const areGiven = given.maxTxnOps !== undefined && given.maxRequestBytes !== undefined
    this.#askedAt = areGiven ? Infinity : -Infinity
  }

  get(name: keyof Sizes): number {
    return this.#given[name] ?? Math.max(this.#learnt[name], LEAST_SIZES[name])
  }

  /**
   * Refreshes stale limits. Only the initial fetch must be awaited, so that rows are not rejected
   * against the wrong limits.
   */
  keepFresh(): Promise<void> | null {
    const asking = this.refresh(this.#hasFailed ? AFTER_FAILURE_MS : MAX_AGE_MS)
    return this.#askedAt === -Infinity ? asking : null
  }

  /** Fetches the limits, or returns null if they were fetched within `maxAgeMs`. Never rejects. */
  refresh(maxAgeMs: number): Promise<void> | null {
    if (this.#asking === null && this.#parts.clock.now() - this.#askedAt > maxAgeMs)
      this.#asking = this.#learn().finally(() => (this.#asking = null))
    return this.#asking
  }

  /** At startup, waits for the cluster instead of falling back to etcd's lower limits. */
  async #learn(): Promise<void> {
    await this.#ask()
    if (this.#hasFailed && this.#askedAt === -Infinity) {
      const [probed] = await Promise.allSettled([this.#parts.probe()])
      if (probed.status === 'rejected' && isOutage(probed.reason)) return
      await this.#ask()
    }
    this.#askedAt = this.#parts.clock.now()
  }

  /**
   * Keeps the current limits on failure. The error can be ignored, because the commit will hit it
   * too.
   */
  async #ask(): Promise<void> {
    const { etcd, closed } = this.#parts
    this.#hasFailed = false
    try {
      const options = { signal: closed, timeoutMs: TIMEOUT_MS, ...AT_ONCE }
      const answer = await etcd.raw.call('coracle.Inspection/Limits', {}, options)
      this.#learnt = { maxTxnOps: answer.max_txn_ops, maxRequestBytes: answer.max_request_bytes }
    } catch (error) {
      if (hasCode(error, Code.UNIMPLEMENTED)) this.#learnt = ETCD_SIZES
      this.#hasFailed = isOutage(error)
    }
  }
}
