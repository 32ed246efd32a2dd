/** Makes all members contend for one lock, and checks mutual exclusion, fencing and liveness. */
import { backOff } from '../load/back-off.ts'
import { newExclusionChecker } from '../load/exclusion.ts'
import type { Report } from '../report.ts'
import { until } from '../until.ts'
import type { StoreCluster } from './cluster.ts'
import { COUNTER, type Counter } from './lock-holder.ts'
import type { StoreMember } from './member.ts'

export interface LockWorkload {
  run(signal: AbortSignal): Promise<void>
  /** Waits until every member has incremented the counter again, and the writes were checked. */
  expectProgress(): Promise<void>
}

const MAX_DELAY_MS = 200
/** Longer than the wait for recovery, so that a retry cannot hide a stuck waiter. */
const TIMEOUT_MS = 120_000

export function newLockWorkload(cluster: StoreCluster, report: Report): LockWorkload {
  const recordPeriod = newExclusionChecker(report)
  /** The last count that each member wrote. */
  const written = new Map<string, number>()
  let last: Counter = { count: 0, token: 0 }

  const increment = async ({ name, client }: StoreMember): Promise<void> => {
    const delayMs = Math.random() * MAX_DELAY_MS
    const { token, period, outcome } = await client.call('increment', [delayMs], TIMEOUT_MS)
    report.count('locks acquired')
    if (period !== null) recordPeriod(`${name} (token ${token})`, period)
    if (typeof outcome === 'number') written.set(name, outcome)
    else report.count(`guarded writes ${outcome}`)
  }

  // A watch also delivers the writes whose outcome the holder never learned.
  const checkWrites = async (signal: AbortSignal): Promise<void> => {
    for await (const { pair } of cluster.watch(0, COUNTER, signal)) {
      const next = JSON.parse(pair.text) as Counter
      const details = `${pair.text} followed ${JSON.stringify(last)} at revision ${pair.modRevision}`
      // Each holder writes at most once, so a token cannot repeat.
      if (next.token <= last.token) report.violation('fencing tokens increase', details)
      if (next.count !== last.count + 1) report.violation('no lost increment', details)
      report.count('guarded writes checked')
      last = next
    }
  }

  return {
    async run(signal) {
      const contenders = cluster.members.map(async (member) => {
        while (!signal.aborted) await increment(member).catch(backOff)
      })
      await Promise.all([checkWrites(signal), ...contenders])
    },
    async expectProgress() {
      const before = Math.max(last.count, ...written.values())
      for (const { name } of cluster.members) {
        const count = await until(`${name} increments the counter under the lock`, async () => {
          const latest = written.get(name) ?? 0
          return (latest > before || report.signal.aborted) && latest
        })
        await until(
          `the counter's watcher has the count ${count}`,
          async () => last.count >= count || report.signal.aborted,
        )
      }
    },
  }
}
