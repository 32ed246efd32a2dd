/** The etcdserverpb.Lease service, which grants, revokes, renews and queries leases. */
import { fromBigInt, type Init, toBigInt, toSafeInteger } from '@coracle/etcd-protocol'
import type * as wire from '@coracle/etcd-protocol/wire'
import { encodeCommand } from '@coracle/kv-state-machine'
import {
  isLeaseHeld,
  LEASE_COST_BYTES,
  leaseDeadlines,
  type LeaseDeadlines,
  type LeaseExpiry,
  leaseExpiry,
  MAX_LEASE_TTL,
  MAX_LEASES,
  migrationOf,
  minLeaseTtl,
  taskScheduler,
  type TimedLease,
} from '@coracle/kv-state-machine/internal'
import { warnThrough } from '@coracle/raft-core/internal'
import type { Permit } from '../access/authorization.ts'
import { toAuthVersion } from '../access/stream-permissions.ts'
import { respondInOrder } from '../call/respond-in-order.ts'
import type { Call, Cancellable, DuplexCall } from '../call/call.ts'
import type { ServiceContext } from '../context/context.ts'
import { checkRenewable, checkWritable } from '../context/following.ts'
import { duplex, type Method, unary } from '../context/method.ts'
import { outcome } from '../call/outcome.ts'
import { quota } from '../context/quota.ts'
import * as errors from '../../protocol/errors.ts'
import { keepAliveBatches, type KeepAliveBatches } from './keep-alive-batches.ts'
import { leaseIds, type LeaseIds } from './lease-ids.ts'

/** The lease service. Runs lease expiry until disposed. */
export interface LeaseService extends Disposable {
  readonly methods: Record<string, Method>
  readonly expiry: Pick<LeaseExpiry, 'expired' | 'lagMs'>
}

export function leaseService(context: ServiceContext): LeaseService {
  const { stateMachine, environment, memberId, slowRequests } = context.options
  const deadlines = leaseDeadlines(stateMachine, environment)
  const report = warnThrough(
    slowRequests && ((message, code) => slowRequests.warn({ code }, message)),
  )
  const expiry = leaseExpiry({ ...context.options, report }, deadlines)
  const batches = keepAliveBatches(context)
  const ids = leaseIds(memberId, () => environment.random())
  return {
    methods: {
      LeaseGrant: unary(grant(context, ids)),
      LeaseRevoke: unary(revoke(context)),
      LeaseKeepAlive: duplex(keepAlive(context, batches)),
      LeaseTimeToLive: unary(timeToLive(context, deadlines)),
      LeaseLeases: unary(leases(context, deadlines)),
    },
    expiry,
    [Symbol.dispose]() {
      batches[Symbol.dispose]()
      expiry[Symbol.dispose]()
      deadlines[Symbol.dispose]()
    },
  }
}

/** Handles LeaseGrant. As in etcd, a TTL below the minimum is increased to the minimum. */
function grant(context: ServiceContext, ids: LeaseIds) {
  const { electionTimeoutMs, stateMachine } = context.options
  const backendQuota = quota(context)
  const minTtl = minLeaseTtl(electionTimeoutMs)
  return async (
    request: wire.LeaseGrantRequest,
    call: Call,
  ): Promise<Init<wire.LeaseGrantResponse>> => {
    checkWritable(context, call)
    backendQuota.check(LEASE_COST_BYTES)
    if (stateMachine.currentLeases.size >= MAX_LEASES) throw errors.tooManyLeases
    const requestedTtl = toSafeInteger(request.TTL)
    if (requestedTtl > MAX_LEASE_TTL) throw errors.leaseTtlTooLarge
    const ttl = Math.max(requestedTtl, minTtl)
    const requestedId = toBigInt(request.ID)
    for (;;) {
      const id = requestedId === 0n ? ids.next() : requestedId
      const command = encodeCommand({ type: 'lease-grant', request: { id, ttl } })
      const result = await context.propose(command, call)
      // Retry if a generated id collides with an existing lease.
      const isTaken = result.type === 'failure' && result.code === 'LEASE_EXISTS'
      if (isTaken && requestedId === 0n) continue
      const { revision } = outcome(result, 'lease-grant')
      return { header: context.header(revision), ID: fromBigInt(id), TTL: ttl }
    }
  }
}

function revoke(context: ServiceContext) {
  return async (
    request: wire.LeaseRevokeRequest,
    call: Call,
  ): Promise<Init<wire.LeaseRevokeResponse>> => {
    checkWritable(context, call)
    const requestedTtl = { id: toBigInt(request.ID), renewal: 0 }
    const command = encodeCommand({ type: 'lease-revoke', request: requestedTtl })
    const { revision } = outcome(await context.propose(command, call), 'lease-revoke')
    return { header: context.header(revision) }
  }
}

type KeepAliveCall = DuplexCall<wire.LeaseKeepAliveRequest, Init<wire.LeaseKeepAliveResponse>>

/**
 * Handles LeaseKeepAlive. As in etcd, the response has a TTL of 0 if the lease does not exist, and
 * its header contains the revision from before the renewal.
 */
function keepAlive(context: ServiceContext, batches: KeepAliveBatches) {
  const { stateMachine } = context.options
  const renew = async ({
    ID,
  }: wire.LeaseKeepAliveRequest): Promise<Init<wire.LeaseKeepAliveResponse>> => {
    const header = context.header(stateMachine.revision)
    const TTL = await batches.renew(toBigInt(ID))
    // Check for a migration only after the renewal is applied. A migration is signalled by an alarm
    // in the log, which a lagging member might not have seen before now.
    checkRenewable(stateMachine)
    return { header, ID, TTL }
  }
  return (call: KeepAliveCall, permit: Permit<wire.LeaseKeepAliveRequest>): void => {
    const check = async (request: wire.LeaseKeepAliveRequest): Promise<void> => {
      const refusal = await permit(request)
      if (refusal !== null) throw refusal
    }
    respondInOrder(call, async (request) => {
      const version = toAuthVersion(stateMachine.auth)
      await check(request)
      const response = await renew(request)
      if (version !== toAuthVersion(stateMachine.auth)) await check(request)
      return response
    })
  }
}

function timeToLive(context: ServiceContext, deadlines: LeaseDeadlines) {
  const { stateMachine, environment } = context.options
  const store = stateMachine.cooperative(environment)
  return async (
    request: wire.LeaseTimeToLiveRequest,
    call: Cancellable,
  ): Promise<Init<wire.LeaseTimeToLiveResponse>> => {
    await context.readBarrier(call)
    const id = toBigInt(request.ID)
    const header = context.header(stateMachine.revision)
    const timed = deadlines.get(id)
    if (timed === null) return { header, ID: request.ID, TTL: -1, grantedTTL: 0, keys: [] }
    const TTL = remainingSeconds(context, timed)
    const keys = request.keys ? await store.keysOfLease(id) : []
    return { header, ID: request.ID, TTL, grantedTTL: timed.lease.ttl, keys }
  }
}

/**
 * Returns a lease's remaining TTL in whole seconds. The result never exceeds the granted TTL, even
 * if a leader change extended the lease.
 */
function remainingSeconds(context: ServiceContext, { lease, deadline }: TimedLease): number {
  if (isLeaseHeld(migrationOf(context.options.stateMachine), lease)) return lease.ttl
  const remaining = Math.trunc((deadline - context.options.environment.now()) / 1_000)
  return Math.min(Math.max(remaining, 0), lease.ttl)
}

/** Lists leases from local state, ordered by deadline. Not linearizable. */
function leases(context: ServiceContext, deadlines: LeaseDeadlines) {
  const { stateMachine, environment } = context.options
  const scheduler = taskScheduler(environment)
  return async (): Promise<Init<wire.LeaseLeasesResponse>> => {
    const header = context.header(stateMachine.revision)
    return { header, leases: await scheduler.run(deadlines.list((id) => ({ ID: fromBigInt(id) }))) }
  }
}
