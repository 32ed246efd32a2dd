/** Derives fsync latency over the last minute from the cumulative histogram. */
import type { Environment } from '@coracle/raft-core'
import type { Registry } from 'prom-client'
import { SHORT_SECONDS } from '../metrics/histograms.ts'

export interface RecentFsyncs extends Disposable {
  /**
   * Returns the 99th percentile fsync latency in microseconds, rounded up to a histogram bucket.
   * Returns 0 if there were no writes.
   */
  p99Micros(): Promise<number>
}

const HALF_WINDOW_MS = 30_000

export function recentFsyncs(registry: Registry, environment: Environment): RecentFsyncs {
  /** Returns cumulative bucket counts, ending with +Inf. */
  const counts = async (): Promise<readonly number[]> => {
    const metric = await registry.getSingleMetric('coracle_raft_append_duration_seconds')?.get()
    return metric?.values.filter(({ labels }) => 'le' in labels).map(({ value }) => value) ?? []
  }
  let older = counts()
  let newer = older
  return {
    async p99Micros() {
      const before = await older
      const recent = (await counts()).map((count, at) => count - (before[at] ?? 0))
      const total = recent.at(-1) ?? 0
      if (total === 0) return 0
      // Round down when locating the 99th percentile. Otherwise, on a member with few writes, one
      // slow fsync would make the disk look slow.
      const bucket = recent.findIndex((count) => count >= Math.max(Math.floor(0.99 * total), 1))
      return Math.round(1e6 * (SHORT_SECONDS[bucket] ?? Math.max(...SHORT_SECONDS)))
    },
    [Symbol.dispose]: environment.every(HALF_WINDOW_MS, () => {
      older = newer
      newer = counts()
    }),
  }
}
