/** The duration of maintenance operations. */
import type { Registry } from 'prom-client'
import { gauge } from './collect.ts'
import { doubling, histogram } from './histograms.ts'

/** Starts a measurement and returns the function that ends it. */
type StartTimer = () => () => void

export interface MaintenanceTimes {
  readonly hash: StartTimer
  readonly hashOfRevision: StartTimer
  readonly defragment: StartTimer
  /** Times a snapshot until it is fully sent or the client disconnects. */
  readonly snapshot: StartTimer
}

/** Registers the maintenance metrics. `now` returns the current time in milliseconds. */
export function maintenanceMetrics(registry: Registry, now: () => number): MaintenanceTimes {
  let defragmenting = 0
  const inFlight = {
    name: 'etcd_disk_defrag_inflight',
    help: '1 while a defragmentation is running.',
  }
  gauge(registry, inFlight, () => defragmenting)
  const timer = (name: string, help: string, buckets: readonly number[]): StartTimer => {
    const seconds = histogram(registry, { name: `etcd_${name}_duration_seconds`, help }, buckets)
    return () => {
      const startedAt = now()
      return () => seconds.observe((now() - startedAt) / 1_000)
    }
  }
  const defragment = timer(
    'disk_backend_defrag',
    'Duration of defragmentations.',
    doubling(0.1, 13),
  )
  return {
    hash: timer('mvcc_hash', 'Duration of hashing the whole store.', doubling(0.01, 15)),
    hashOfRevision: timer('mvcc_hash_rev', 'Duration of hashing a revision.', doubling(0.01, 15)),
    defragment() {
      const stop = defragment()
      defragmenting += 1
      return () => {
        defragmenting -= 1
        stop()
      }
    },
    snapshot: timer(
      'disk_backend_snapshot',
      'Duration of snapshots for clients.',
      doubling(0.01, 17),
    ),
  }
}
