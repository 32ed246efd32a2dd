import { toSafeInteger } from '@coracle/etcd-protocol'
import type { LeaseKeepAliveResponse } from '@coracle/etcd-protocol/wire'
import type { PendingCall } from '../call/carrier.ts'

/**
 * Tracks timed-out keep-alives, because a late response still confirms a renewal. On a slow
 * cluster, every response may be late. Lease expiry bounds the number of entries.
 */
export class OverdueRenewals {
  readonly #sentAt = new Map<PendingCall, number>()
  readonly #onRenewed: (sentAt: number) => void

  constructor(onRenewed: (sentAt: number) => void) {
    this.#onRenewed = onRenewed
  }

  /** Errors are ignored here, because the retry reports any persistent failure. */
  add(call: PendingCall, sentAt: number): void {
    this.#sentAt.set(call, sentAt)
    call.response
      .then((response) => this.#receive(call, sentAt, response as LeaseKeepAliveResponse))
      .catch(() => this.#sentAt.delete(call))
  }

  /** Cancels the keep-alives that were sent at or before this time. */
  cancelUpTo(time: number): void {
    for (const [call, sentAt] of this.#sentAt) {
      if (sentAt > time) return
      this.#sentAt.delete(call)
      call.cancel()
    }
  }

  #receive(call: PendingCall, sentAt: number, { TTL }: LeaseKeepAliveResponse): void {
    if (this.#sentAt.delete(call) && toSafeInteger(TTL) > 0) this.#onRenewed(sentAt)
  }
}
