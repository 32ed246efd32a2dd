/** The metrics registry for a database. */
import { AbortScope } from '@coracle/etcd-client/internal'
import type { Store } from '../commit/store.ts'
import { Reader } from '../inspection/reader.ts'
import type { Definitions } from '../options.ts'
import type { AttemptCounts } from '../queues/delivery.ts'
import type { Kind } from '../tables/context.ts'
import { CallMeter } from './calls.ts'
import { describeExpiry } from './expiry.ts'
import { formatTableMetrics } from './exposition.ts'
import { describeQueues } from './queues.ts'

/**
 * Timeout for collecting metrics. It must be well below Prometheus's default scrape timeout of ten
 * seconds.
 */
const TIMEOUT_MS = 2_000

export class Meters {
  readonly calls: Readonly<Record<Kind, CallMeter>>
  readonly #store: Store
  /**
   * Job attempt counters, by queue name. They are initialised to zero at startup, because
   * Prometheus would otherwise miss the first increment.
   */
  readonly #attempts = new Map<string, AttemptCounts>()
  readonly #expiringTables: string[] = []

  constructor(store: Store, tables: Definitions) {
    this.calls = {
      transaction: new CallMeter(store, 'transaction'),
      query: new CallMeter(store, 'query'),
    }
    this.#store = store
    for (const [name, definition] of Object.entries(tables))
      if (definition.kind === 'queue')
        this.#attempts.set(name, { done: 0, failed: 0, dead: 0, postponed: 0 })
      else if (definition.expiresAt !== undefined) this.#expiringTables.push(name)
  }

  /** Returns the job attempt counters of a declared queue. */
  findAttempts(queue: string): AttemptCounts {
    return this.#attempts.get(queue) as AttemptCounts
  }

  async format(): Promise<string> {
    const store = this.#store
    using scope = new AbortScope(store.closed)
    const stopTimer = store.clock.after(TIMEOUT_MS, () => scope.abort())
    // Read from a single member, so that metrics work without a quorum.
    const options = { signal: scope.signal, metadata: { hasleader: 'false' } }
    const openReader = (): Reader => new Reader(store.etcd, store.prefix, options)
    const [queues, expiry] = await Promise.all([
      describeQueues(openReader, this.#attempts),
      describeExpiry(store, openReader(), this.#expiringTables),
    ])
    stopTimer()
    const calls = CallMeter.describe(Object.values(this.calls))
    return formatTableMetrics([...calls, ...queues, expiry], { database: store.prefix })
  }
}
