/**
 * Conflict detection scenarios. Each scenario injects one concurrent write between a transaction's
 * reads and its commit.
 *
 * The scenarios run without background load, because unrelated retries would mask a missed
 * conflict.
 */
import { newRow, pretendFull, randomSteps, type Step } from '@coracle/test-fixtures/tables'
import type { Event } from './events.ts'
import { Service } from './service.ts'
import type { World } from './world.ts'

export const RACES: Readonly<Record<string, Event>> = {
  async 'two transactions race'({ services: [a, b], world }) {
    await race(a, [readThenWrite(world)], async () => await b?.call(randomSteps(world.below)))
  },

  /**
   * Commits three transactions in one batch. The first writes a key, the second scans a range
   * containing that key, and the third reads the key directly.
   */
  async 'a write races with a batch of transactions'({ services: [a, b], world }) {
    const key = world.below(24)
    const list: Step = { type: 'list', from: world.below(key + 1), limit: 24, reverse: false }
    const first: Step[] = [
      world.random.pick([{ type: 'delete', key }, put(world, key)]),
      { type: 'put', key: (key + 1) % 23, row: newRow(1, 'red', 2) },
    ]
    const batch = [first, [list, put(world)], [{ type: 'append', key, item: 1 }] as const]
    await race(a, batch, async () => {
      // Insert a conflicting row from another process, so that the first transaction in the batch
      // violates the unique index.
      if (world.random.chance(0.7))
        await b?.call([{ type: 'put', key: 0, row: newRow(1, 'red', 2) }])
    })
  },

  async 'a deletion races with a transaction'({ services: [a, b], world, cluster }) {
    const key = world.below(24)
    await race(a, [readThenWrite(world)], async () => {
      if (world.random.chance(0.5)) await b?.call([{ type: 'delete', key }])
      else await b?.deleteOnly(key, () => pretendFull(cluster.admin.client))
    })
  },

  async 'an index build races with a write from old code'(deployment) {
    const { services, world } = deployment
    const old = new Service(deployment, 1, { hasIndexes: false })
    await old.db.dropIndex('rows.byColor')
    await race(old, [[put(world)]], async () => await services[0]?.db.ready())
    await old.db.close()
  },

  /**
   * Tests for stale reads. Some reads start just after a write is acknowledged, and go to a member
   * that has not received the write yet.
   */
  async 'reads follow writes closely'({ services: [a, b], world, cluster: { admin } }) {
    const key = world.below(24)
    const lagging = b?.link.findMember()
    if (lagging && admin.members.length > 1) await admin.isolate(lagging)
    const calls: unknown[] = []
    for (let count = 0; count < 40; count++) {
      if (count % 4 === 0) calls.push(a?.call([put(world, key)]))
      calls.push(b?.call([{ type: 'get', key }]))
      await world.clock.sleep(2)
    }
    world.network.heal()
    await Promise.all(calls)
  },

  /**
   * Checks that a live query detects a backup restore after reconnecting. Unrelated writes advance
   * the revision past its pre-restore value, so comparing revisions is not enough to detect the
   * restore.
   */
  async 'a restore rolls back a write'(deployment) {
    const { services, world, cluster } = deployment
    const saved = await deployment.backUp()
    await services[0]?.call([{ type: 'put', key: world.below(24), row: newRow(1, 'red') }])
    await world.clock.sleep(300)
    const { length } = await cluster.readHistory()
    const back = services[1]?.disconnect('refused', 500)
    await deployment.restore(saved)
    while ((await cluster.readHistory()).length <= length)
      await cluster.admin.client.put('elsewhere', '')
    await back
  },
}

async function race(
  service: Service | undefined,
  calls: readonly (readonly Step[])[],
  beforeCommit: () => Promise<unknown>,
): Promise<void> {
  if (service === undefined) return
  let racing: Promise<unknown> | undefined
  service.link.beforeCommit = () => (racing = beforeCommit())
  await Promise.all(calls.map((steps) => service.call(steps)))
  service.link.beforeCommit = null
  await racing
}

function readThenWrite(world: World): Step[] {
  const { random, below } = world
  const list: Step = { type: 'list', from: random.pick([0, below(24)]), limit: 24, reverse: false }
  const count: Step = { type: 'count', from: 0 }
  return [...random.pick([[list], [list], [count], randomSteps(below).slice(0, 1)]), put(world)]
}

function put({ below }: World, key = below(24)): Step {
  return { type: 'put', key, row: newRow(below(1_000), 'green') }
}
