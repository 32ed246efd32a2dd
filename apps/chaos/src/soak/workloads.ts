/**
 * Soak test workloads. Each iteration (cycle) acquires, uses and releases a resource. Every
 * resource has a unique name, so that a leaked map entry is never overwritten.
 */
import { EventEmitter, once } from 'node:events'
import { coordination } from '@coracle/coordination'
import type { EtcdClient } from '@coracle/etcd-client'
import { database, queue, table } from '@coracle/tables'
import { connect } from './access.ts'

type Cycle = (id: number, signal: AbortSignal) => Promise<unknown>
export type Cycles = Readonly<Record<string, Cycle>>

interface Context {
  /** A client that lives as long as the process. */
  readonly etcd: EtcdClient
  readonly url: string
  readonly directory: string
  /** Receives non-fatal background errors. */
  readonly onError: (error: unknown) => void
}

/** Large enough to cause many log segment rotations during a run. */
const VALUE = 'v'.repeat(2_000)

/**
 * One workload per member. Watches run on a dedicated member. Locks, live queries and backups
 * replay history, which can free memory held by closed watches and would hide such a leak.
 */
export const WORKLOADS: readonly ((context: Context) => Cycles)[] = [
  (context) => ({ ...leasesAndLocks(context), ...queriesAndJobs(context) }),
  watches,
  connections,
]

export const CHEAP_RESOURCES: ReadonlySet<string> = new Set(['watches', 'leases'])

function watches({ etcd }: Context): Cycles {
  return {
    async watches(id, signal) {
      const key = `watches/${id}`
      for await (const { events } of etcd.watchBatches(key, { signal })) {
        if (events.length > 0) break
        await etcd.put(key, VALUE, { signal })
      }
      await etcd.delete(key)
    },
  }
}

function connections({ url, directory }: Context): Cycles {
  return {
    async 'connections and logins'(id, signal) {
      // Use TLS for only one in ten connections, because handshakes are expensive.
      await using etcd = connect(id % 10 === 0 ? url : url.replace('https:', 'http:'), directory)
      // Leave this watch open to test cleanup when the connection closes.
      await etcd.watchBatches(`connections/${id}`, { signal })[Symbol.asyncIterator]().next()
    },
  }
}

function leasesAndLocks({ etcd, onError }: Context): Cycles {
  const locks = coordination(etcd, { prefix: 'locks/', onError })
  return {
    async leases(id, signal) {
      // Half of the leases are revoked, and the others expire.
      await using kept = id % 2 === 0 ? await etcd.lease(5, { signal }) : null
      const lease = kept ?? (await etcd.leases.grant(5, { signal }))
      await etcd.put(`leases/${id}`, '', { lease: lease.id, signal })
    },
    // Consecutive IDs map to the same lock name, so that each lock is contended.
    locks: (id, signal) => locks.lock(String(id >> 1), { signal }, () => {}),
  }
}

function queriesAndJobs({ etcd, onError }: Context): Cycles {
  const tables = {
    rows: table<{ owner: number }>({ indexes: { byOwner: { on: ['owner'] } } }),
    jobs: queue<number>(),
  }
  const db = database(etcd, { prefix: 'tables/', tables, onError })
  const handled = new EventEmitter().setMaxListeners(0)
  db.work('jobs', (id) => handled.emit(String(id)), { concurrency: 50 }).catch(onError)
  return {
    async 'live queries'(id, signal) {
      const key = String(id)
      for await (const row of db.watch(({ rows }) => rows.get(key), { signal })) {
        if (row !== undefined) break
        await db.transaction(({ rows }) => rows.put(key, { owner: id }), { signal })
      }
      await db.transaction(({ rows }) => rows.delete(key))
    },
    jobs: (id, signal) =>
      Promise.all([
        once(handled, String(id), { signal }),
        db.transaction(({ jobs }) => jobs.add(id), { signal }),
      ]),
  }
}
