/** Key-value store metrics, using etcd's metric names. */
import type { KvStateMachine } from '@coracle/kv-state-machine'
import type { Registry } from 'prom-client'
import { reportedSize } from '../context/quota.ts'
import { counter, counters, gauge } from './collect.ts'
import type { EventCounts } from './watch-metrics.ts'

type Numbers = readonly (readonly [name: string, help: string, read: () => number])[]

export function mvccMetrics(registry: Registry, store: KvStateMachine, events: EventCounts): void {
  contents(registry, store)
  const { counts } = store
  // As in etcd, reading `prev_kv` for a watch event counts as a range read.
  const ranges = (): number => counts.ranges + events.previous
  const operations: Numbers = [
    ['put', 'Puts, including those in transactions.', () => counts.puts],
    ['delete', 'Deletes, including those in transactions.', () => counts.deletes],
    ['range', 'Ranges and other reads of the store.', ranges],
    ['txn', 'Transactions with more than one operation.', () => counts.txns],
  ]
  for (const prefix of ['etcd_mvcc', 'etcd_debugging_mvcc'])
    for (const [name, help, read] of operations)
      counter(registry, { name: `${prefix}_${name}_total`, help }, read)
  const compacted = {
    name: 'etcd_debugging_mvcc_db_compaction_keys_total',
    help: 'Key revisions that compactions removed.',
  }
  counter(registry, compacted, () => counts.compactedChanges)
  const faults = {
    name: 'coracle_disk_faults_total',
    help: 'Disk faults by kind: I/O errors, corruption and internal errors in background tasks.',
    labels: ['kind'],
  }
  counters(registry, faults, () =>
    Object.entries(store.disk?.faults ?? {}).map(([kind, count]) => [count, kind] as const),
  )
}

function contents(registry: Registry, store: KvStateMachine): void {
  const { counts } = store
  const size = (): number => reportedSize(store.size)
  const sizeInUse = (): number => reportedSize(store.sizeInUse)
  const numbers: Numbers = [
    ['mvcc_db_total_size_in_bytes', 'Size of the store.', size],
    ['debugging_mvcc_db_total_size_in_bytes', 'Size of the store.', size],
    ['mvcc_db_total_size_in_use_in_bytes', 'Size of the live data.', sizeInUse],
    ['mvcc_db_open_read_transactions', 'Open snapshots.', () => counts.openSnapshots],
    [
      'debugging_mvcc_total_put_size_in_bytes',
      'Bytes of keys and values that were put.',
      () => counts.putBytes,
    ],
    ['debugging_mvcc_keys_total', 'Number of keys.', () => store.keyCount],
    ['debugging_mvcc_current_revision', 'The current revision.', () => store.revision],
    [
      'debugging_mvcc_compact_revision',
      'The last compacted revision.',
      () => store.compactRevision,
    ],
  ]
  for (const [name, help, read] of numbers) gauge(registry, { name: `etcd_${name}`, help }, read)
}
