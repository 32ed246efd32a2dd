/** All that one database counts. */
import type { Store } from '../commit/store.ts'
import type { Definitions } from '../options.ts'
import type { AttemptCounts } from '../queues/delivery.ts'
import type { Kind } from '../tables/context.ts'
import { CallMeter } from './calls.ts'
import { formatFamilies } from './exposition.ts'
import { describeQueues } from './queues.ts'

export class Meters {
  readonly calls: Readonly<Record<Kind, CallMeter>>
  readonly #store: Store
  /** Every series exists from the start, or Prometheus would miss its first increase. */
  readonly #attempts = new Map<string, AttemptCounts>()

  constructor(store: Store, tables: Definitions) {
    this.calls = {
      transaction: new CallMeter(store, 'transaction'),
      query: new CallMeter(store, 'query'),
    }
    this.#store = store
    for (const [name, { kind }] of Object.entries(tables))
      if (kind === 'queue') this.#attempts.set(name, { done: 0, failed: 0, dead: 0 })
  }

  /** The queue must be one of the database. */
  findAttempts(queue: string): AttemptCounts {
    return this.#attempts.get(queue) as AttemptCounts
  }

  async format(): Promise<string> {
    const queues = await describeQueues(this.#store, this.#attempts)
    const calls = CallMeter.describe(Object.values(this.calls))
    return formatFamilies([...calls, ...queues], { database: this.#store.prefix })
  }
}
