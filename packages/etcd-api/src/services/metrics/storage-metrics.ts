/** Storage write latency and size metrics. */
import type { Histogram, Registry } from 'prom-client'
import { gauge } from './collect.ts'
import { FastHistogram, fastHistograms } from './fast-histogram.ts'
import { histogram, LONG_SECONDS, SHORT_SECONDS } from './histograms.ts'
import type { StorageTimes } from './measured-storage.ts'

/** Append latency is exported under all of these names. */
const APPENDS = [
  'etcd_disk_wal_fsync',
  'etcd_disk_wal_write',
  'etcd_disk_backend_commit',
  'coracle_raft_append',
]

/**
 * etcd measures WAL writes and backend commits separately. Here, one log append does both jobs, so
 * its duration is reported under both metric names. Snapshot writes are also reported under two
 * names.
 */
export function storageTimes(registry: Registry): StorageTimes {
  const seconds = (name: string, help: string, buckets = SHORT_SECONDS): Histogram =>
    histogram(registry, { name: `${name}_duration_seconds`, help }, buckets)
  const appends = new FastHistogram(SHORT_SECONDS)
  for (const name of APPENDS)
    fastHistograms(
      registry,
      { name: `${name}_duration_seconds`, help: 'Duration of log writes with fsync.' },
      () => [[appends, {}]],
    )
  const snapshots = [
    seconds('etcd_snap_db_save_total', 'Duration of snapshot writes.', LONG_SECONDS),
    seconds('etcd_debugging_snap_save_total', 'Duration of snapshot writes.'),
  ]
  let written = 0
  const bytes = { name: 'etcd_disk_wal_write_bytes_total', help: 'Bytes of log entries written.' }
  gauge(registry, bytes, () => written)
  return {
    appended(duration, size) {
      written += size
      appends.observe(duration)
    },
    snapshotWritten(duration) {
      for (const each of snapshots) each.observe(duration)
    },
  }
}
