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

export interface LimitsParts {
  readonly etcd: EtcdClient
  readonly clock: Clock
  readonly closed: AbortSignal
  /** An ordinary read, which waits for the cluster as calls do. */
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

  /** Only the first answer is worth waiting for: a row that exceeds the limits is refused at once. */
  keepFresh(): Promise<void> | null {
    const asking = this.refresh(this.#hasFailed ? AFTER_FAILURE_MS : MAX_AGE_MS)
    return this.#askedAt === -Infinity ? asking : null
  }

  /** Asks the cluster, unless it was asked within this time: then the result is null. Never rejects. */
  refresh(maxAgeMs: number): Promise<void> | null {
    if (this.#asking === null && this.#parts.clock.now() - this.#askedAt > maxAgeMs)
      this.#asking = this.#learn().finally(() => (this.#asking = null))
    return this.#asking
  }

  /** A process may start before its cluster. Its first calls must not be refused by the limits of etcd. */
  async #learn(): Promise<void> {
    await this.#ask()
    if (this.#hasFailed && this.#askedAt === -Infinity) {
      const [probed] = await Promise.allSettled([this.#parts.probe()])
      if (probed.status === 'rejected' && isOutage(probed.reason)) return
      await this.#ask()
    }
    this.#askedAt = this.#parts.clock.now()
  }

  /** Without an answer, the limits stay as they are. Whatever is wrong, the commit meets it too. */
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
