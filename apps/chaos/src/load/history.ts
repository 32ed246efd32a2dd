/** Compacts periodically to bound disk usage, preserving revisions pinned by readers. */
import { setTimeout } from 'node:timers/promises'
import type { Cluster } from '../cluster.ts'
import type { Report } from '../report.ts'
import { backOff } from './back-off.ts'
import type { WatchChecker } from './watch-checker.ts'

const INTERVAL_MS = 5_000
/**
 * Amount of history to keep before the slowest watcher's revision, in compaction intervals (about
 * 50 MB).
 */
const KEPT_INTERVALS = 6

/** Protects this revision and later revisions from compaction. */
export interface Pin extends Disposable {
  readonly revision: number
}

export class History {
  /** The oldest revision that a reader may pin. */
  #oldest: number
  readonly #pins = new Set<Pin>()

  constructor(firstRevision: number) {
    this.#oldest = firstRevision
  }

  pin(): Pin {
    const pin: Pin = { revision: this.#oldest, [Symbol.dispose]: () => this.#pins.delete(pin) }
    this.#pins.add(pin)
    return pin
  }

  async compactUntil(
    cluster: Cluster,
    checker: WatchChecker,
    report: Report,
    signal: AbortSignal,
  ): Promise<void> {
    const received: number[] = []
    while (await setTimeout(INTERVAL_MS, true, { signal }).catch(() => false)) {
      if (received.push(checker.receivedByAll) <= KEPT_INTERVALS) continue
      this.#oldest = Math.max(this.#oldest, received.shift() ?? 0)
      const revision = Math.min(this.#oldest, ...[...this.#pins].map((pin) => pin.revision))
      await cluster
        .anyClient()
        .compact(revision)
        .then(() => report.count('compactions'), backOff)
    }
  }
}
