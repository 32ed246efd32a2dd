/**
 * Automatic lease renewal. If renewal fails, the client reports the lease as lost before it can
 * expire on the server.
 */
import { Code } from '@coracle/etcd-protocol'
import { type EtcdError, leaseNotFound } from '@coracle/etcd-protocol/errors'
import { copyOptions } from '../arguments.ts'
import { onAbort } from '../call/abort.ts'
import { detached } from '../call/async-context.ts'
import type { Caller } from '../call/caller.ts'
import { ClientError, is, markShutdown } from '../call/client-error.ts'
import { after } from '../call/environment.ts'
import { CALL_OPTIONS } from '../call/options.ts'
import type { CallOptions } from '../call/options.ts'
import { withPrintableIds } from '../printable.ts'
import { grant, type GrantedLease, renew, revoke } from './leases.ts'
import { OverdueRenewals } from './overdue-renewals.ts'

export interface Lease extends GrantedLease, AsyncDisposable {
  /**
   * Aborts with a ClientError when the lease can no longer be relied on: NOT_FOUND if it was revoked or
   * has expired, DEADLINE_EXCEEDED if no keep-alive was confirmed in time, CANCELLED if the client was
   * closed. A revocation by another client is noticed at the next keep-alive.
   */
  readonly ended: AbortSignal
  /**
   * Revokes the lease and deletes its keys. On failure, the keys remain until the lease expires.
   */
  revoke(options?: CallOptions): Promise<void>
  /**
   * Like `revoke`, but never rejects. If revocation fails, the lease is left to expire. Idempotent.
   */
  close(): Promise<void>
}

/**
 * Fractions of the TTL, chosen to leave time to try two more endpoints after a keep-alive times
 * out.
 */
const RENEW_AFTER = 1 / 3
const RESPONSE_TIMEOUT_FRACTION = 1 / 4
/** Leaves a safety margin for timer delays and clock drift. */
const VALID_FOR = 0.95

export async function grantWithKeepAlive(
  caller: Caller,
  ttl: number,
  options: CallOptions,
): Promise<Lease> {
  using attempts = caller.begin(options)
  for (;;) {
    const granted = await grant(attempts, ttl, caller.environment)
    const used = (caller.environment.now() - attempts.sentAt) / (granted.ttl * 1_000)
    // If a slow grant (for example, during an election) left no time for a keep-alive, let that
    // lease expire and grant another.
    if (used + RESPONSE_TIMEOUT_FRACTION <= VALID_FOR)
      return keepAlive(caller, granted, attempts.sentAt, options.metadata)
  }
}

function keepAlive(
  caller: Caller,
  { id, ttl }: GrantedLease,
  grantSentAt: number,
  metadata: CallOptions['metadata'],
): Lease {
  const { environment, settings } = caller
  const ttlMs = ttl * 1_000
  const ended = new AbortController()
  const { signal } = ended
  let stopExpiry = (): void => {}
  let stopRenewal = (): void => {}
  let lastFailure: unknown
  let closed: Promise<void> | undefined
  const overdue = new OverdueRenewals(extend)

  /**
   * Measures the TTL from the send time, which is safe because the leader starts its timer later.
   */
  function extend(sentAt: number): void {
    overdue.cancelUpTo(sentAt)
    stopExpiry()
    stopExpiry = after(environment, sentAt + ttlMs * VALID_FOR - environment.now(), expire)
  }

  function confirm(sentAt: number): void {
    lastFailure = undefined
    extend(sentAt)
    renewAfter(sentAt + ttlMs * RENEW_AFTER - environment.now())
  }

  function renewAfter(delayMs: number): void {
    stopRenewal = after(environment, delayMs, () => {
      renewNow().catch((error: unknown) => ended.abort(error))
    })
  }

  async function renewNow(): Promise<void> {
    const timeoutMs = ttlMs * RESPONSE_TIMEOUT_FRACTION
    using attempts = caller.begin({ signal, metadata, timeoutMs, waitForReady: true })
    attempts.onOverdue = (call) => overdue.add(call, attempts.sentAt)
    try {
      await renew(attempts, id)
      signal.throwIfAborted()
      confirm(attempts.sentAt)
    } catch (error) {
      if (signal.aborted || is(error, leaseNotFound)) throw error
      lastFailure = error
      renewAfter(attempts.isExpired ? 0 : timeoutMs / 4)
    }
  }

  function expire(): void {
    const message = `lease ${id.toString(16)} may have expired: no keep-alive was confirmed within its TTL of ${ttl} s`
    ended.abort(
      new ClientError(
        { code: Code.DEADLINE_EXCEEDED, message },
        { outcome: 'unknown', cause: lastFailure },
      ),
    )
  }

  function end(options?: CallOptions): Promise<void> {
    ended.abort(new ClientError(leaseNotFound))
    const given = copyOptions(options ?? {}, CALL_OPTIONS)
    return revoke(caller, id, { ...given, metadata: given.metadata ?? metadata })
  }

  function close(): Promise<void> {
    return (closed ??= end({ timeoutMs: Math.min(ttlMs, settings.timeoutMs) }).catch(
      (error: ClientError) =>
        settings.trace({ type: 'attempt-failed', method: 'etcdserverpb.Lease/LeaseRevoke', error }),
    ))
  }

  detached(() => confirm(grantSentAt))
  const leaveClient = onAbort(caller.ended, () =>
    ended.abort(markShutdown(new ClientError(caller.ended.reason as EtcdError))),
  )
  onAbort(signal, () => {
    stopExpiry()
    stopRenewal()
    overdue.cancelUpTo(Infinity)
    leaveClient()
  })
  return withPrintableIds({
    id,
    ttl,
    ended: signal,
    revoke: end,
    close,
    [Symbol.asyncDispose]: close,
  })
}
