/** Leases, and the locks and elections that are made of them. */
import type { Id, Lease, Lock } from '@coracle/console/api'
import type { LeaseInfo } from '@coracle/etcd-client'
import { keyOfText, textOfKey } from '../key-text.ts'
import type { Caller, Handlers } from './operation.ts'

const PAGE = 50
const KEYS_IN_LIST = 3
const KEYS_OF_LEASE = 1_000
const SEARCHED_LEASES = 2_000
const MAX_LOCKS = 100
const QUEUE_SHOWN = 20
const VALUE_SHOWN_BYTES = 200

export const LEASE_OPERATIONS: Handlers<'leases' | 'lease' | 'locks'> = {
  async leases({ offset }, caller) {
    const ids = await leaseIds(caller)
    const next = offset + PAGE
    const leases = await leasesOf(ids.slice(offset, next), caller)
    return {
      total: ids.length,
      leases: leases.map((lease) => describe(lease, KEYS_IN_LIST)),
      next: next < ids.length ? next : null,
    }
  },
  async lease({ id }, caller) {
    const [lease] = await leasesOf([BigInt.asIntN(64, BigInt(`0x${id}`))], caller)
    return lease ? describe(lease, KEYS_OF_LEASE) : null
  },
  async locks(_request, caller) {
    const ids = await leaseIds(caller)
    const names = new Set<string>()
    for (let at = 0; at < Math.min(ids.length, SEARCHED_LEASES); at += PAGE)
      for (const lease of await leasesOf(ids.slice(at, at + PAGE), caller))
        for (const name of lockNamesOf(lease)) names.add(name)
    const locks = await Promise.all(
      [...names]
        .sort()
        .slice(0, MAX_LOCKS)
        .map((name) => lockOf(name, caller)),
    )
    return {
      locks: locks.filter(({ count }) => count > 0),
      isComplete: ids.length <= SEARCHED_LEASES && names.size <= MAX_LOCKS,
    }
  },
}

export function textOfLease(id: bigint): Id {
  return BigInt.asUintN(64, id).toString(16).padStart(16, '0')
}

async function leaseIds({ etcd, options }: Caller): Promise<readonly bigint[]> {
  return (await etcd.leases.list(options)).toSorted((a, b) => (a < b ? -1 : 1))
}

async function leasesOf(ids: readonly bigint[], { etcd, options }: Caller): Promise<LeaseInfo[]> {
  const leases = await Promise.all(ids.map((id) => etcd.leases.get(id, { ...options, keys: true })))
  return leases.filter((lease) => lease !== null)
}

function describe({ id, ttl, remainingTtl, keys }: LeaseInfo, maxKeys: number): Lease {
  return {
    id: textOfLease(id),
    grantedSeconds: ttl,
    ttlSeconds: remainingTtl,
    count: keys.length,
    keys: keys
      .toSorted((a, b) => Buffer.compare(a, b))
      .slice(0, maxKeys)
      .map(textOfKey),
  }
}

/** In etcd's recipe, each contender has a key `NAME/LEASE` that is attached to that lease. */
function lockNamesOf({ id, keys }: LeaseInfo): string[] {
  const suffix = `/${id.toString(16)}`
  return keys
    .map(textOfKey)
    .filter((key) => key.endsWith(suffix))
    .map((key) => key.slice(0, -suffix.length))
}

async function lockOf(name: string, { etcd, options }: Caller): Promise<Lock> {
  const { pairs, count } = await etcd.range(
    { prefix: keyOfText(`${name}/`) },
    { ...options, sortBy: 'createRevision', order: 'ascending', limit: QUEUE_SHOWN },
  )
  const queue = pairs.map(({ key, value, lease, createRevision }) => ({
    key: textOfKey(key),
    value: textOfKey(value.subarray(0, VALUE_SHOWN_BYTES)),
    lease: textOfLease(lease),
    revision: createRevision,
  }))
  return { name, count, queue }
}
