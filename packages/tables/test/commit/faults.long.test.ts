/** Checks transaction histories under member crashes, partitions, lost responses and compaction. */
import { PARTITIONED_TARGETS } from '@coracle/test-fixtures/targets'
import { until } from '@coracle/tooling-test-support'
import { expect, test } from 'vitest'
import { seededRandom } from '@coracle/raft-core/internal'
import { AUDIT, FILL, randomSteps } from '@coracle/test-fixtures/tables'
import { History, unreliable } from '../support/history.ts'

/** For longer runs: TABLES_SEED=7 TABLES_PER_FAULT=2000 */
const SEED = Number(process.env['TABLES_SEED'] ?? 1)
const PER_FAULT = Number(process.env['TABLES_PER_FAULT'] ?? 30)

test.for(PARTITIONED_TARGETS)(
  '$name: transactions are strictly serializable under faults',
  { timeout: 600_000 },
  async (target, { skip }) => {
    skip(!target.canRun)
    await using cluster = await target.start(3)
    const below = seededRandom(SEED)
    const history = new History('bank/')
    const admin = cluster.connect()
    const open = () => history.open(unreliable(cluster.connect({ timeoutMs: 3_000 }), below))
    await using a = open()
    await using b = open()
    await using c = open()
    await a.run(FILL)

    const stop = new AbortController()
    const load = Promise.all(
      [a, a, b, b, c, c].map(async (each) => {
        while (!stop.signal.aborted) await each.run(randomSteps(below))
      }),
    )
    const progress = async (): Promise<void> => {
      const goal = history.operations.length + PER_FAULT
      await Promise.race([load, until('transactions end', () => history.operations.length >= goal)])
    }
    try {
      // Skip the latency fault, because these clients already inject delays.
      for (const fault of cluster.faults.filter(({ name }) => name !== 'the network is slow')) {
        const heal = await fault.inject()
        await progress()
        await heal()
        await Promise.allSettled([
          admin.range('any').then(({ revision }) => admin.compact(revision)),
        ])
        await progress()
      }
    } finally {
      stop.abort()
      await load
    }
    await b.run(AUDIT)
    expect(history.findAnomaly()).toBeNull()
  },
)
