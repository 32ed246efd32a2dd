/**
 * Batches lease keep-alives, so that many of them share one Raft log entry.
 *
 * Keep-alives go through the log so that any member can accept them, and so that an acknowledged
 * renewal is stored on a quorum and survives a leader change.
 */
import { encodeCommand } from '@coracle/kv-state-machine'
import type { ServiceContext } from '../context/context.ts'
import { outcome } from '../call/outcome.ts'
import * as errors from '../../protocol/errors.ts'

export interface KeepAliveBatches extends Disposable {
  /** Renews a lease. Resolves with its TTL in seconds, or 0 if the lease does not exist. */
  renew(id: bigint): Promise<number>
}

/**
 * How long renewals are collected into one batch. A log entry costs about the same regardless of
 * how many renewals it holds.
 */
const BATCH_INTERVAL_MS = 5
const MAX_PER_ENTRY = 10_000
/**
 * The encoded size of one renewal, and the maximum size of the entry header. Used to work out how
 * many renewals fit in a log entry.
 */
const RENEWAL_BYTES = 8
const ENTRY_OVERHEAD_BYTES = 16

export function keepAliveBatches(context: ServiceContext): KeepAliveBatches {
  return new LeaseBatches(context)
}

interface PendingRenewal {
  readonly id: bigint
  readonly resolve: (ttl: number) => void
  readonly reject: (reason: unknown) => void
}

/**
 * A placeholder call that is never cancelled. A batch contains renewals from many clients, so one
 * client must not be able to cancel it.
 */
const NO_CLIENT = { cancelled: false, isUrgent: true } as const

class LeaseBatches implements KeepAliveBatches {
  readonly #context: ServiceContext
  readonly #maxPerEntry: number
  #batch: PendingRenewal[] = []
  /** The number of queued and in-flight renewals. */
  #pending = 0
  #stopTimer: (() => void) | null = null
  #isClosed = false

  constructor(context: ServiceContext) {
    const { maxRequestBytes } = context.options.limits
    const fit = Math.floor((maxRequestBytes - ENTRY_OVERHEAD_BYTES) / RENEWAL_BYTES)
    this.#maxPerEntry = Math.max(1, Math.min(fit, MAX_PER_ENTRY))
    this.#context = context
  }

  renew(id: bigint): Promise<number> {
    const { limits, environment } = this.#context.options
    if (this.#isClosed) return Promise.reject(errors.stopped)
    if (this.#pending >= limits.maxPendingRequests) return Promise.reject(errors.tooManyRequests)
    this.#pending += 1
    this.#stopTimer ??= environment.every(BATCH_INTERVAL_MS, () => this.#flush())
    return new Promise((resolve, reject) => {
      this.#batch.push({ id, resolve, reject })
    })
  }

  /** Sends the queued renewals, or stops the timer if there are none. */
  #flush(): void {
    if (this.#batch.length === 0) return this.#stop()
    const renewals = this.#batch
    this.#batch = []
    for (let at = 0; at < renewals.length; at += this.#maxPerEntry) {
      const batch = renewals.slice(at, at + this.#maxPerEntry)
      this.#propose(batch).catch((error: unknown) => this.#fail(batch, error))
    }
  }

  #stop(): void {
    this.#stopTimer?.()
    this.#stopTimer = null
  }

  async #propose(batch: readonly PendingRenewal[]): Promise<void> {
    const ids = batch.map(({ id }) => id)
    const command = encodeCommand({ type: 'lease-renew', request: { ids } })
    const { ttls } = outcome(await this.#context.propose(command, NO_CLIENT), 'lease-renew')
    this.#pending -= batch.length
    for (const [at, { resolve }] of batch.entries()) resolve(ttls[at] ?? 0)
  }

  #fail(batch: readonly PendingRenewal[], reason: unknown): void {
    this.#pending -= batch.length
    for (const { reject } of batch) reject(reason)
  }

  [Symbol.dispose](): void {
    this.#isClosed = true
    this.#stop()
    for (const { reject } of this.#batch) reject(errors.stopped)
    this.#batch = []
  }
}
