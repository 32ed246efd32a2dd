/**
 * Faults and administrative operations to run under transaction load. Each function resolves once
 * the deployment has recovered.
 */
import { newRow, pretendFull, type Step } from '@coracle/test-fixtures/tables'
import type { Deployment } from './deployment.ts'
import { Service } from './service.ts'

export type Event = (deployment: Deployment) => Promise<unknown>

export const EVENTS: Readonly<Record<string, Event>> = {
  'a backup': (deployment) => deployment.backUp(),
  'a restore': (deployment) => deployment.restore(),
  'the database is cleared': (deployment) => deployment.empty(),

  async 'an index is dropped too early'(deployment) {
    const { db } = new Service(deployment, 1, { hasIndexes: false })
    await db.dropIndex(deployment.world.random.pick(['rows.byBadge', 'rows.byColor']))
    await db.close()
  },

  async 'a compaction'({ cluster }) {
    const revision = (await cluster.readHistory()).length
    // Ignore the error if this revision is already compacted.
    await Promise.allSettled([cluster.admin.client.compact(revision)])
  },

  async 'the database is full'({ cluster, world }) {
    await using _ = await pretendFull(cluster.admin.client)
    await world.clock.sleep(world.random.whole(10, 100))
  },

  'combined faults': (deployment) => deployment.combineFaults(),
  'a process is disconnected': (deployment) =>
    deployment.disconnectService(deployment.world.random.whole(10, 200)),

  async 'a process crashes'(deployment) {
    const at = deployment.world.below(deployment.services.length)
    deployment.services[at]?.crash()
    await deployment.startService(at)
  },

  /**
   * Submits transactions ten times faster than the process can commit them. The transactions are
   * too large to be batched together.
   */
  async overload({ services, world }) {
    const { clock, below } = world
    const service = world.random.pick(services)
    const roundMs = 5 * service.link.delayMs
    const steps = (): Step[] => [{ type: 'put', key: below(24), row: newRow(below(9)) }]
    const options = { timeoutMs: 10 * roundMs, isLarge: true }
    const calls: Promise<unknown>[] = []
    for (let count = 0; count < 60; count++) {
      calls.push(service.call(steps(), options))
      await clock.sleep(roundMs / 10)
    }
    await Promise.all(calls)
  },
}
