/** The calls of a store and its node, each as a workload that grows with the number of keys. */
import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { restoreKvStore, type RunningKvStore } from '@coracle/kv-state-machine'
import { type Peer, recoverCluster } from '@coracle/raft-core'
import { levelStorage } from '@coracle/storage-level'
import { fill, ITEMS, keyOf, list, repeat, TXN_OPERATIONS, VALUE } from './load.ts'

/** The member that makes the calls. Its store has `size` keys with the prefix `items/`. */
export interface Caller {
  readonly kv: RunningKvStore
  readonly size: number
  /** A directory that does not exist yet. */
  readonly location: string
  restart(): Promise<void>
  /** Starts a node that is not a member yet. It runs in this process until the workload ends. */
  startSpare(): Promise<Peer>
}

type Workload = () => Promise<unknown>
/** Prepares a workload, which alone is measured. */
type Feature = (caller: Caller) => Workload | Promise<Workload>

/** How often a small call is repeated, and how many are in flight. */
const SMALL_CALLS = 10_000
const SMALL_IN_FLIGHT = 100
/** The number of compactions in a row of small compactions. */
const COMPACTIONS = 300

async function take(items: AsyncIterable<unknown>, count = Infinity): Promise<void> {
  let left = count
  for await (const _ of items) if (--left <= 0) return
}

/** Divides the keys of a prefix into as many ranges as a transaction can have. */
function slices(size: number, prefix?: string): { from: string; to: string }[] {
  const bound = (at: number): string => keyOf(Math.floor((at * size) / TXN_OPERATIONS), prefix)
  return list(TXN_OPERATIONS, (at) => ({ from: bound(at), to: bound(at + 1) }))
}

/** A feature that needs no preparation. */
const plain =
  (workload: (caller: Caller) => Promise<unknown>): Feature =>
  (caller) =>
  () =>
    workload(caller)

/** A feature that needs more keys, which it deletes. */
const withKeys =
  (prefix: string, workload: (caller: Caller) => Promise<unknown>): Feature =>
  (caller) =>
    fill(caller.kv, caller.size, prefix).then(() => () => workload(caller))

/** Repeats a small call. A first round is not measured, so that every store has compiled the code. */
const small =
  (call: (kv: RunningKvStore, at: number) => Promise<unknown>): Feature =>
  async ({ kv, size }) => {
    const workload = () => repeat(SMALL_CALLS, SMALL_IN_FLIGHT, (at) => call(kv, at % size))
    await workload()
    return workload
  }

const tenKeys = (at: number) => ({ from: keyOf(at), to: keyOf(at + 10) })

/** Alternately puts and deletes one key, and returns the new revision. */
async function changeOneKey(kv: RunningKvStore, at: number): Promise<number> {
  return (await (at % 2 === 0 ? kv.put('changed', '') : kv.delete('changed'))).revision
}

/** Writes the oldest revisions of a store, so that a compaction can leave all later ones alone. */
export function writeFirstRevisions(kv: RunningKvStore): Promise<void> {
  return repeat(COMPACTIONS, 1, (at) => changeOneKey(kv, at))
}

/** On a small store, these take too little time for a comparison, so they run several times. */
export const SHORT_FEATURES: Readonly<Record<string, Feature>> = {
  'put, n/10 in flight': plain(({ kv, size }) =>
    repeat(size / 10, size / 10, (at) => kv.put(keyOf(at), VALUE)),
  ),
  'put of 1 MB, n/10,000 times': plain(({ kv, size }) =>
    repeat(size / 10_000, 8, () => kv.put('large', randomBytes(1e6))),
  ),
  'get, n/10 in flight': plain(({ kv, size }) =>
    repeat(size / 10, size / 10, (at) => kv.get(keyOf(at))),
  ),
  range: plain(({ kv }) => kv.range(ITEMS)),
  'range, keysOnly and countOnly': plain(({ kv }) =>
    Promise.all([kv.range(ITEMS, { keysOnly: true }), kv.range(ITEMS, { countOnly: true })]),
  ),
  'range of 1,000 keys, n/1,000 in flight': plain(({ kv, size }) =>
    repeat(size / 1_000, size / 1_000, (at) =>
      kv.range(ITEMS, { after: keyOf(at * 1_000), limit: 1_000 }),
    ),
  ),
  'range, descending at an old revision': async ({ kv }) => {
    const { revision } = await kv.put('old', '')
    await fill(kv, TXN_OPERATIONS)
    return () => kv.range(ITEMS, { order: 'descending', revision })
  },
  'txn of 1,000 ranges': plain(({ kv, size }) =>
    kv.txn({ success: slices(size).map((get) => ({ get })) }),
  ),
  'txn of 1,000 keys, n/1,000 in flight': plain(({ kv, size }) => {
    const get = { from: keyOf(0), to: keyOf(1_000) }
    return repeat(size / 1_000, size / 1_000, () =>
      kv.txn({ success: [{ put: 'flag', value: '' }, { get }] }),
    )
  }),
  'watch of the history': async ({ kv, size }) => {
    const startRevision = (await kv.get(keyOf(0)))?.createRevision
    return () => take(kv.watch(ITEMS, { startRevision, previous: true }), size)
  },
  'watch, n/20 watchers of one key each': plain(({ kv, size }) =>
    Promise.all([...list(size / 20, (at) => take(kv.watch(keyOf(at)), 1)), fill(kv, size / 20)]),
  ),
  'watchBatches, n/400 watchers of 1,000 puts': plain(({ kv, size }) =>
    Promise.all([
      ...list(size / 400, () => take(kv.watchBatches(ITEMS), 2)),
      fill(kv, TXN_OPERATIONS),
    ]),
  ),
  mirror: plain(async ({ kv }) => (await kv.mirror(ITEMS)).close()),
  'mirror, n/100 callers of reached': plain(async ({ kv, size }) => {
    const mirror = await kv.mirror({ prefix: 'mirrored/' })
    const write = async (at: number): Promise<void> =>
      mirror.reached((await kv.put(keyOf(at, 'mirrored/'), '')).revision)
    await repeat(size / 100, size / 100, write).finally(() => mirror.close())
  }),
  'read, n/10 in flight': plain(({ kv, size }) =>
    repeat(size / 10, size / 10, () => kv.node.read()),
  ),
  'status, metrics and reconfigure, n/100 times': plain(({ kv, size }) =>
    repeat(size / 100, 1, async () => {
      await Promise.all([take(kv.node.watch(), 1), kv.node.reconfigure({}), kv.node.read()])
      return [kv.node.status(), kv.metrics()]
    }),
  ),
}

/**
 * In this order, because later features delete keys, compact the history and leave leases behind. Only the leader
 * can call those whose names begin with `leader:`.
 */
export const FEATURES: Readonly<Record<string, Feature>> = {
  'small: get': small((kv, at) => kv.get(keyOf(at))),
  'small: range of 10 keys': small((kv, at) => kv.range(tenKeys(at))),
  'small: delete of an empty prefix': small((kv, at) => kv.delete({ prefix: `${keyOf(at)}/` })),
  'small: open and close a watch': small(async (kv, at) => {
    const watch = kv.watch(at % 2 === 0 ? keyOf(at) : tenKeys(at))
    await Promise.all([watch.next(), kv.node.read().then(() => watch.return?.())])
  }),
  'small: put': small((kv, at) => kv.put(keyOf(at % 100, 'small/'), VALUE)),
  'small: put with a ttl': small((kv, at) =>
    kv.put(keyOf(at % 100, 'expiring/'), VALUE, { ttl: 3_600 }),
  ),
  'small: get that refreshes a ttl': async (caller) => {
    const keys = 1_000
    const login = (at: number): string => keyOf(at % keys, 'logins/')
    const refresh = await small((kv, at) => kv.get(login(at), { ttl: 3_600 }))(caller)
    // Each key's first refresh is a write, and its later ones only read.
    await repeat(keys, SMALL_IN_FLIGHT, (at) => caller.kv.put(login(at), VALUE, { ttl: 1_800 }))
    return refresh
  },
  'small: add': small((kv, at) => kv.add(keyOf(at % 100, 'counters/'), 1)),
  'small: add with a request key': small((kv, at) => {
    const request = keyOf(at, 'requests/')
    return kv.txn({
      compare: [{ key: 'absent', version: 0 }],
      success: [
        { put: request, value: '', ttl: 3_600 },
        { add: 'counter', by: 1 },
      ],
    })
  }),
  'small: txn with a range of 10 keys': small((kv, at) =>
    kv.txn({
      compare: [{ key: 'absent', version: 0 }],
      success: [{ put: 'flag', value: '' }, { get: tenKeys(at) }],
    }),
  ),
  'small: grant, attach, renew and revoke a lease': small(async (kv, at) => {
    const lease = await kv.leases.grant(3_600)
    await kv.put(keyOf(at % 100, 'leased/'), '', { lease })
    await kv.leases.renew(lease)
    await kv.leases.revoke(lease)
  }),
  'small: metrics': small((kv) => kv.node.read().then(() => kv.metrics())),
  'small: compact the oldest revision': plain(({ kv }) =>
    repeat(COMPACTIONS, 1, (at) => kv.compact(at + 2, { physical: true })),
  ),
  ...SHORT_FEATURES,
  'delete, with a mirror': async ({ kv, size }) => {
    await fill(kv, size, 'a/')
    const mirror = await kv.mirror({ prefix: 'a/' })
    return async () => {
      await mirror.reached((await kv.delete({ prefix: 'a/' })).revision)
      await mirror.close()
    }
  },
  'txn of 1,000 deletes': withKeys('b/', ({ kv, size }) =>
    kv.txn({ success: slices(size, 'b/').map((keys) => ({ delete: keys })) }),
  ),
  'txn of 1,000 additions with a ttl, until n keys expire': plain(async ({ kv, size }) => {
    const add = (at: number) => ({ add: keyOf(at, 'e/'), by: 1, ttl: 1 })
    await repeat(size / TXN_OPERATIONS, 2, (txn) =>
      kv.txn({ success: list(TXN_OPERATIONS, (at) => add(txn * TXN_OPERATIONS + at)) }),
    )
    while ((await kv.range({ prefix: 'e/' }, { countOnly: true })).count > 0) await sleep(100)
  }),
  'delete with previous': withKeys('p/', ({ kv }) =>
    kv.delete({ prefix: 'p/' }, { previous: true }),
  ),
  'get, renew and revoke a lease of n keys': async ({ kv, size }) => {
    const { id } = await kv.leases.grant(3_600)
    await fill(kv, size, 'c/', id)
    return async () => {
      await kv.leases.get(id, { keys: true })
      await kv.leases.renew(id)
      await kv.leases.revoke(id)
    }
  },
  compact: plain(async ({ kv }) => {
    const { revision } = await kv.put('compacted', '')
    await kv.compact(revision, { physical: true })
  }),
  'small: compact after one change': async ({ kv }) => {
    const compact = async (at: number) => kv.compact(await changeOneKey(kv, at), { physical: true })
    await repeat(COMPACTIONS / 10, 1, compact)
    return () => repeat(COMPACTIONS, 1, compact)
  },
  'lease, n/100 that renew themselves': plain(async ({ kv, size }) => {
    const leases = await Promise.all(list(size / 100, () => kv.lease(1)))
    await sleep(500 * (leases[0]?.ttl ?? 0))
    await Promise.all(leases.map((lease) => lease.close()))
  }),
  'grant n leases': plain(({ kv, size }) => repeat(size, 1_000, () => kv.leases.grant(3_600))),
  snapshot: plain(({ kv }) => kv.node.snapshot()),
  'backup, restore and recovery': plain(async ({ kv, location }) => {
    const self = { id: 'restored', address: '' }
    {
      await using storage = levelStorage({ location })
      const options = { id: self.id, membership: [self], restoredAt: new Date() }
      await restoreKvStore(storage, kv.backup(), options)
    }
    await using storage = levelStorage({ location })
    await recoverCluster(storage, { id: self.id, members: [self], commitUncertain: true })
  }),
  'leader: add, replace and remove a member': async (caller) => {
    const { node } = caller.kv
    const [old, replacement] = [await caller.startSpare(), await caller.startSpare()]
    return async () => {
      await node.addMember(old)
      await node.replaceMember({ old: old.id, replacement })
      await node.changeMembership([{ type: 'remove', id: replacement.id }])
    }
  },
  // The new leader starts to expire leases after a delay.
  'leader: transferLeadership': plain(({ kv }) =>
    kv.node.transferLeadership().then(() => sleep(2_000)),
  ),
  restart: plain((caller) => caller.restart()),
}
