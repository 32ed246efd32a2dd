/** Histograms with etcd's buckets. */
import { Histogram, type Registry } from 'prom-client'
import type { Description } from './collect.ts'

export function histogram(
  registry: Registry,
  { name, help, labels = [] }: Description,
  buckets: readonly number[],
): Histogram {
  const labelNames = [...labels]
  return new Histogram({ name, help, labelNames, buckets: [...buckets], registers: [registry] })
}

/** Returns `count` exponential bucket bounds with a factor of 2. */
export function doubling(first: number, count: number): readonly number[] {
  return Array.from({ length: count }, (_, i) => first * 2 ** i)
}

/** Histogram buckets from 1 ms to 8 s, as in etcd. */
export const SHORT_SECONDS: readonly number[] = doubling(0.001, 14)
/** Histogram buckets from 0.1 s to 51 s, for slow operations. */
export const LONG_SECONDS: readonly number[] = doubling(0.1, 10)
