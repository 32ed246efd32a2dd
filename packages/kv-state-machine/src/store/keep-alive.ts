/** Automatic lease renewal. The lease is reported as lost before the cluster can expire it. */
import { type Environment, RaftError, type Waiting } from '@coracle/raft-core'
import type { KvLease, KvRenewedLease, KvStore } from './contract.ts'
import type { Dependents } from './dependents.ts'
import { KvError } from './kv-error.ts'
import { withJson } from './leases.ts'
import { after } from './timers.ts'

/** Fractions of the TTL, as in `@coracle/etcd-client`. */
const RENEW_AFTER = 1 / 3
const RETRY_AFTER = 1 / 16
/** Leaves a safety margin for timer delays and clock drift. */
const VALID_FOR = 0.95
/** A grant that takes longer than this leaves too little time for the first renewal. */
const MAX_GRANT_TIME = 0.7
const MAX_GRANTS = 3

interface Context {
  readonly leases: KvStore['leases']
  readonly environment: Environment
  readonly dependents: Dependents
}

export async function grantWithKeepAlive(
  context: Context,
  ttlSeconds: number,
  waiting: Waiting,
): Promise<KvRenewedLease> {
  const { leases, environment } = context
  for (let grants = 0; grants < MAX_GRANTS; grants++) {
    const sentAtMs = environment.now()
    const lease = await leases.grant(ttlSeconds, waiting)
    // After a slow grant, for example during an election, let that lease expire and grant another.
    if (environment.now() - sentAtMs <= MAX_GRANT_TIME * lease.ttl * 1_000)
      return keepAlive(context, lease, sentAtMs)
  }
  throw new RaftError(
    'UNAVAILABLE',
    'writes are too slow to keep the lease alive: use a longer TTL',
  )
}

function keepAlive(
  { leases, environment, dependents }: Context,
  { id, ttl }: KvLease,
  grantSentAtMs: number,
): KvRenewedLease {
  const ttlMs = ttl * 1_000
  const ended = new AbortController()
  const { signal } = ended
  let cancelExpiry = (): void => {}
  let cancelRenewal = (): void => {}
  let lastFailure: unknown

  /** Measures the TTL from the send time, which is safe because the leader starts its timer later. */
  function confirm(sentAtMs: number): void {
    const elapsedMs = environment.now() - sentAtMs
    lastFailure = undefined
    cancelExpiry()
    cancelExpiry = after(environment, ttlMs * VALID_FOR - elapsedMs, expire)
    cancelRenewal = after(environment, ttlMs * RENEW_AFTER - elapsedMs, renew)
  }

  function renew(): void {
    const sentAtMs = environment.now()
    leases.renew(id, { signal }).then(
      () => signal.aborted || confirm(sentAtMs),
      (error: unknown) => {
        lastFailure = error
        if (error instanceof KvError && error.code === 'LEASE_NOT_FOUND') ended.abort(error)
        if (!signal.aborted) cancelRenewal = after(environment, ttlMs * RETRY_AFTER, renew)
      },
    )
  }

  function expire(): void {
    const message = `lease ${id} may have expired: no renewal was confirmed within its TTL of ${ttl} s`
    ended.abort(new RaftError('UNAVAILABLE', message, { cause: lastFailure }))
  }

  function revoke(waiting: Waiting = {}): Promise<void> {
    ended.abort(new KvError('LEASE_NOT_FOUND'))
    return leases.revoke(id, waiting)
  }

  let closed: Promise<void> | undefined
  // If the revocation fails, the lease expires, which has the same effect.
  const close = (): Promise<void> => (closed ??= revoke().catch(() => {}))

  confirm(grantSentAtMs)
  signal.addEventListener('abort', () => {
    cancelExpiry()
    cancelRenewal()
  })
  dependents.add(ended)
  return withJson({ id, ttl, ended: signal, revoke, close, [Symbol.asyncDispose]: close })
}
