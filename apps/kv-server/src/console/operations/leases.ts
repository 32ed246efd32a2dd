/** Operations for inspecting leases and lease-based locks and elections. */
import { setImmediate } from 'node:timers/promises'
import type { Id, Lease, Lock } from '@coracle/console/api'
import type { LeaseInfo } from '@coracle/etcd-client'
import { formatKey, formatStart, parseKey } from './key-text.ts'
import type { Caller, Handlers } from './operation.ts'

const PAGE = 50
const AT_A_TIME = 16
const KEYS_IN_LIST = 3
const KEYS_OF_LEASE = 1_000
const SEARCHED_LEASES = 2_000
const MAX_LOCKS = 100
const QUEUE_SHOWN = 20
const VALUE_SHOWN_BYTES = 200

export const LEASE_OPERATIONS: Handlers<'leases' | 'lease' | 'locks'> = {
  async leases(request, caller) {
    const ids = await leaseIds(caller)
    // The requested page can be past the end, because leases expire.
    const lastPage = Math.max(0, Math.ceil(ids.length / PAGE) - 1)
    const offset = Math.min(request.offset, lastPage * PAGE)
    const next = offset + PAGE
    return {
      total: ids.length,
      leases: await readLeases(
        ids.subarray(offset, next),
        (lease) => describe(lease, KEYS_IN_LIST),
        caller,
      ),
      previous: offset > 0 ? Math.max(0, offset - PAGE) : null,
      next: next < ids.length ? next : null,
    }
  },
  async lease({ id }, caller) {
    const ids = BigInt64Array.of(BigInt(`0x${id}`))
    const [lease] = await readLeases(ids, (each) => describe(each, KEYS_OF_LEASE), caller)
    return lease ?? null
  },
  async locks(_request, caller) {
    const ids = await leaseIds(caller)
    const found = await readLeases(ids.subarray(0, SEARCHED_LEASES), findLockNames, caller)
    const names = new Set(found.flat())
    const locks = await Promise.all(
      [...names]
        .sort()
        .slice(0, MAX_LOCKS)
        .map((name) => fetchLock(name, caller)),
    )
    return {
      locks: locks.filter(({ count }) => count > 0),
      isComplete: ids.length <= SEARCHED_LEASES && names.size <= MAX_LOCKS,
    }
  },
}

export function formatLeaseId(id: bigint): Id {
  return BigInt.asUintN(64, id).toString(16).padStart(16, '0')
}

async function leaseIds({ etcd, options }: Caller): Promise<BigInt64Array> {
  return BigInt64Array.from(await etcd.leases.list(options)).sort()
}

/**
 * Fetches each lease and calls `read` on it, skipping expired leases. Leases are fetched in small
 * batches to avoid blocking the event loop. Responses can be large, because Kubernetes attaches up
 * to a thousand keys to a lease.
 */
async function readLeases<Result>(
  ids: BigInt64Array,
  read: (lease: LeaseInfo) => Result,
  { etcd, options }: Caller,
): Promise<Result[]> {
  const results: Result[] = []
  for (let at = 0; at < ids.length; at += AT_A_TIME) {
    const leases = await Promise.all(
      [...ids.subarray(at, at + AT_A_TIME)].map((id) =>
        etcd.leases.get(id, { ...options, keys: true }),
      ),
    )
    for (const lease of leases) if (lease !== null) results.push(read(lease))
    await setImmediate()
  }
  return results
}

function describe({ id, ttl, remainingTtl, keys }: LeaseInfo, maxKeys: number): Lease {
  return {
    id: formatLeaseId(id),
    grantedSeconds: ttl,
    ttlSeconds: remainingTtl,
    count: keys.length,
    keys: takeFirst(keys, maxKeys).map(formatKey),
  }
}

/** Returns the `count` smallest keys in order, using a partial sort. */
function takeFirst(keys: readonly Uint8Array[], count: number): Uint8Array[] {
  const first: Uint8Array[] = []
  const trim = (): Uint8Array | undefined =>
    first.sort((a, b) => Buffer.compare(a, b)).splice(count)[0]
  let bound: Uint8Array | undefined
  for (const key of keys)
    if ((!bound || Buffer.compare(key, bound) < 0) && first.push(key) === 2 * count) bound = trim()
  trim()
  return first
}

/**
 * Returns the names of the locks that a lease holds or waits for. In etcd's lock recipe, each
 * contender creates a key `NAME/LEASE_ID` attached to its lease.
 */
function findLockNames({ id, keys }: LeaseInfo): string[] {
  const suffix = Buffer.from(`/${id.toString(16)}`)
  return keys
    .filter((key) => suffix.every((byte, at) => key[key.length - suffix.length + at] === byte))
    .map((key) => formatKey(key.subarray(0, -suffix.length)))
}

async function fetchLock(name: string, { etcd, options }: Caller): Promise<Lock> {
  const { pairs, count } = await etcd.range(
    { prefix: parseKey(`${name}/`) },
    { ...options, sortBy: 'createRevision', order: 'ascending', limit: QUEUE_SHOWN },
  )
  const queue = pairs.map(({ key, value, lease, createRevision }) => ({
    key: formatKey(key),
    value:
      value.length > VALUE_SHOWN_BYTES
        ? `${formatStart(value.subarray(0, VALUE_SHOWN_BYTES))}…`
        : formatKey(value),
    lease: formatLeaseId(lease),
    revision: createRevision,
  }))
  return { name, count, queue }
}
