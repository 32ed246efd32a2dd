/** Leases of the in-process client. */
import { fromBigInt, toSafeInteger } from '@coracle/etcd-protocol'
import type { Environment } from '@coracle/raft-core'
import { leaseNotFound } from '../protocol/errors.ts'
import type { Caller } from './caller.ts'

/** A lease that is kept alive until disposal, which revokes it and deletes its keys. */
export interface Lease extends AsyncDisposable {
  readonly id: bigint
  /** In seconds. */
  readonly ttl: number
  /** Aborts when the lease has expired or was revoked. */
  readonly ended: AbortSignal
}

/** Keep-alives per TTL, so that the lease survives a lost one. */
const RENEWALS_PER_TTL = 3

export function grantLease(
  caller: Caller,
  environment: Environment,
  { id, ttl }: Pick<Lease, 'id' | 'ttl'>,
  metadata: Readonly<Record<string, string>>,
): Lease {
  const ended = new AbortController()
  const stream = caller.open('etcdserverpb.Lease/LeaseKeepAlive', { metadata })
  const end = (reason: unknown): void => {
    stopKeepAlive()
    stream[Symbol.dispose]()
    ended.abort(reason)
  }
  const stopKeepAlive = environment.every((ttl * 1_000) / RENEWALS_PER_TTL, () =>
    stream.send({ ID: fromBigInt(id) }),
  )
  const receive = async (): Promise<void> => {
    for (;;) {
      const answer = await stream.next()
      if (answer === null || toSafeInteger(answer.TTL) === 0) return end(leaseNotFound)
    }
  }
  receive().catch(end)
  let revoked: Promise<void> | undefined
  const revoke = async (): Promise<void> => {
    if (ended.signal.aborted) return
    end(leaseNotFound)
    const request = { ID: fromBigInt(id) }
    // If the revocation fails, the lease expires, since it is no longer renewed.
    await caller.call('etcdserverpb.Lease/LeaseRevoke', request, { metadata }).catch(() => {})
  }
  return {
    id,
    ttl,
    ended: ended.signal,
    [Symbol.asyncDispose]: () => (revoked ??= revoke()),
  }
}
