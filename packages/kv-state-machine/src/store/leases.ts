/** Grants, renews and revokes leases. */
import type { Environment } from '@coracle/raft-core'
import { checkInteger } from '@coracle/raft-core/checks'
import { MAX_LEASE_TTL, minLeaseTtl } from '../maintenance/lease-expiry.ts'
import type { KvLease, KvStore } from './contract.ts'
import type { Execute } from './execute.ts'
import { KvError } from './kv-error.ts'
import { checkOptions, toLeaseId } from './requests.ts'

export function createLeases(
  execute: Execute,
  options: { readonly environment: Environment; readonly electionTimeoutMs: number },
): KvStore['leases'] {
  const { environment, electionTimeoutMs } = options
  // Start at a random lease id to avoid collisions across members and restarts.
  let lastId = BigInt(Math.floor(environment.random() * 2 ** 62))
  return {
    async grant(ttlSeconds, waiting = {}) {
      checkOptions(waiting)
      checkInteger('ttlSeconds', ttlSeconds, 1)
      if (ttlSeconds > MAX_LEASE_TTL)
        throw new RangeError(`ttlSeconds must be at most ${MAX_LEASE_TTL}, not ${ttlSeconds}`)
      const ttl = Math.max(ttlSeconds, minLeaseTtl(electionTimeoutMs))
      for (;;) {
        const lease = { id: ++lastId, ttl }
        try {
          await execute({ type: 'lease-grant', request: lease }, waiting)
          return withJson(lease)
        } catch (error) {
          if (!(error instanceof KvError) || error.code !== 'LEASE_EXISTS') throw error
        }
      }
    },
    async renew(lease, waiting = {}) {
      checkOptions(waiting)
      const request = { ids: [toLeaseId(lease)] }
      const [ttl = 0] = (await execute({ type: 'lease-renew', request }, waiting)).ttls
      if (ttl === 0) throw new KvError('LEASE_NOT_FOUND')
      return ttl
    },
    async revoke(lease, waiting = {}) {
      checkOptions(waiting)
      const request = { id: toLeaseId(lease), renewal: 0 }
      try {
        await execute({ type: 'lease-revoke', request }, waiting)
      } catch (error) {
        if (!(error instanceof KvError) || error.code !== 'LEASE_NOT_FOUND') throw error
      }
    },
  }
}

/** Adds a hidden `toJSON` method, because JSON has no bigint. */
export function withJson<Lease extends KvLease>(lease: Lease): Lease {
  const value = (): object => ({ id: String(lease.id), ttl: lease.ttl })
  return Object.defineProperty(lease, 'toJSON', { value, writable: true, configurable: true })
}
