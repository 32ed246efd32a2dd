/** Automatic lease renewal. The lease is reported as lost before the cluster can expire it. */
import { type Environment, RaftError, type RaftNode, type Waiting } from '@coracle/raft-core'
import { encodeCommand } from '../commands/command-codec.ts'
import type { KvResult } from '../commands/types.ts'
import type { KvStateMachine } from '../machine/contract.ts'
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
  readonly node: RaftNode<KvResult>
  readonly stateMachine: KvStateMachine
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

/**
 * Renews a lease without waiting for a lagging member to apply the renewal. A renewal that commits
 * while the lease is valid precedes any expiry in the log, so it fails only after a revocation.
 */
async function commitRenewal(
  { node, stateMachine }: Context,
  id: bigint,
  signal: AbortSignal,
): Promise<void> {
  const command = encodeCommand({ type: 'lease-renew', request: { ids: [id] } })
  await node.propose(command, { signal, isUrgent: true, isCommitEnough: true })
  if (stateMachine.lease(id) === null) throw new KvError('LEASE_NOT_FOUND')
}

function keepAlive(context: Context, { id, ttl }: KvLease, grantSentAtMs: number): KvRenewedLease {
  const { node, leases, environment, dependents } = context
  const ttlMs = ttl * 1_000
  const ended = new AbortController()
  const { signal } = ended
  let cancelExpiry = (): void => {}
  let cancelRenewal = (): void => {}
  let lastFailure: unknown
  let validUntilMs = Number.POSITIVE_INFINITY
  let appliedAtConfirmation = 0

  /** Measures the TTL from the send time, which is safe because the leader starts its timer later. */
  function confirm(sentAtMs: number): void {
    const nowMs = environment.now()
    // The expiry timer can be late, and a renewal that commits too late proves nothing.
    if (nowMs >= validUntilMs) return expire()
    validUntilMs = sentAtMs + ttlMs * VALID_FOR
    appliedAtConfirmation = node.status().appliedIndex
    lastFailure = undefined
    cancelExpiry()
    cancelExpiry = after(environment, validUntilMs - nowMs, expire)
    cancelRenewal = after(environment, sentAtMs + ttlMs * RENEW_AFTER - nowMs, renew)
  }

  /** A member that hangs must lose its locks, and would never notice a revocation. */
  function checkProgress(): void {
    const { appliedIndex, lastIndex } = node.status()
    if (appliedIndex === appliedAtConfirmation && appliedIndex < lastIndex)
      throw new RaftError('UNAVAILABLE', 'this member has stopped applying its log')
  }

  function renew(): void {
    const sentAtMs = environment.now()
    commitRenewal(context, id, signal)
      .then(checkProgress)
      .then(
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
