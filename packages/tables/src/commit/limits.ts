/** How large a commit may be. A cluster of Coracle tells it; for etcd, the options do, or its defaults. */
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

export class Limits {
  readonly #etcd: EtcdClient
  readonly #clock: Clock
  readonly #closed: AbortSignal
  readonly #given: GivenSizes
  #learnt = ETCD_SIZES
  #askedAt: number
  #hasFailed = false
  #asking: Promise<void> | null = null

  constructor(etcd: EtcdClient, clock: Clock, closed: AbortSignal, given: GivenSizes) {
    this.#etcd = etcd
    this.#clock = clock
    this.#closed = closed
    this.#given = given
    const areGiven = given.maxTxnOps !== undefined && given.maxRequestBytes !== undefined
    this.#askedAt = areGiven ? Infinity : -Infinity
  }

  get(name: keyof Sizes): number {
    return this.#given[name] ?? Math.max(this.#learnt[name], LEAST_SIZES[name])
  }

  /** Only the first answer is worth waiting for: a row that exceeds the limits is refused at once. */
  keepFresh(): Promise<void> | null {
    const asking = this.refresh(this.#hasFailed ? AFTER_FAILURE_MS : MAX_AGE_MS)
    return this.#askedAt === -Infinity ? asking : null
  }

  /** Asks the cluster, unless it was asked within this time: then the result is null. Never rejects. */
  refresh(maxAgeMs: number): Promise<void> | null {
    if (this.#asking === null && this.#clock.now() - this.#askedAt > maxAgeMs)
      this.#asking = this.#ask().finally(() => (this.#asking = null))
    return this.#asking
  }

  /** Without an answer, the limits stay as they are. Whatever is wrong, the commit meets it too. */
  async #ask(): Promise<void> {
    this.#hasFailed = false
    try {
      const options = { signal: this.#closed, timeoutMs: TIMEOUT_MS, ...AT_ONCE }
      const answer = await this.#etcd.raw.call('coracle.Inspection/Limits', {}, options)
      this.#learnt = { maxTxnOps: answer.max_txn_ops, maxRequestBytes: answer.max_request_bytes }
    } catch (error) {
      if (hasCode(error, Code.UNIMPLEMENTED)) this.#learnt = ETCD_SIZES
      this.#hasFailed = isOutage(error)
    }
    this.#askedAt = this.#clock.now()
  }
}
