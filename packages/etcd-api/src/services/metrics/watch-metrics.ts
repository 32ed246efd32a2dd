/** Watch metrics. */
import type { KvStateMachine } from '@coracle/kv-state-machine'
import type { Registry } from 'prom-client'
import { counter, gauge } from './collect.ts'

/** Updated by the watch service. */
export interface EventCounts {
  /** Events that were sent to clients. */
  sent: number
  /** Events that are queued because of backpressure. */
  pending: number
  /** Events with a previous value (`prev_kv`). */
  previous: number
}

export function watchMetrics(registry: Registry, store: KvStateMachine): EventCounts {
  const events: EventCounts = { sent: 0, pending: 0, previous: 0 }
  const numbers: readonly [name: string, help: string, read: () => number][] = [
    ['watch_stream_total', 'Open watch streams.', () => store.watchCounts().streams],
    ['watcher_total', 'Active watchers.', () => store.watchCounts().watchers],
    ['slow_watcher_total', 'Watchers that are catching up.', () => store.watchCounts().behind],
    ['pending_events_total', 'Queued events.', () => events.pending],
  ]
  for (const [name, help, read] of numbers)
    gauge(registry, { name: `etcd_debugging_mvcc_${name}`, help }, read)
  const sent = { name: 'etcd_debugging_mvcc_events_total', help: 'Events sent to clients.' }
  counter(registry, sent, () => events.sent)
  return events
}
