/** Commit-to-apply latency metrics. */
import type { Registry } from 'prom-client'
import { counter } from './collect.ts'
import { FastHistogram, fastHistograms } from './fast-histogram.ts'
import { SHORT_SECONDS } from './histograms.ts'

/**
 * The duration above which an apply counts as slow. etcd uses the same threshold, but applies it to
 * single requests rather than batches.
 */
const SLOW_SECONDS = 0.1

/** Returns a function that records a duration in seconds. */
export function applyTimes(registry: Registry): (seconds: number) => void {
  const name = 'coracle_raft_apply_duration_seconds'
  const applied = new FastHistogram(SHORT_SECONDS)
  fastHistograms(registry, { name, help: 'Time from commit to apply.' }, () => [[applied, {}]])
  let slow = 0
  const slowApplies = {
    name: 'etcd_server_slow_apply_total',
    help: 'Applies that took more than 0.1 s.',
  }
  counter(registry, slowApplies, () => slow)
  return (seconds) => {
    applied.observe(seconds)
    if (seconds > SLOW_SECONDS) slow += 1
  }
}
