import { expect, test } from 'vitest'
import { Deployment } from '../src/tables/deployment.ts'
import { runSchedule } from '../src/tables/schedule.ts'
import { simulateTables } from '../src/tables/simulate.ts'
import { World } from '../src/tables/world.ts'

test('the @coracle/tables simulation finds no violations and is deterministic for a given seed', async () => {
  const run = () => simulateTables({ seed: 2, traceLines: 0 })
  const report = await run()
  expect(report.violation, 'pnpm sim --machine tables --seed 2').toBeNull()
  expect(await run()).toEqual(report)
})

test('a schedule with retries loses no tick while its writes time out', async () => {
  const seed = 1
  const world = new World(seed, 0)
  const deployment = new Deployment(world)
  const run = async (): Promise<void> => {
    await deployment.cluster.restore({ history: [], leases: new Map() })
    await runSchedule(deployment)
    await deployment.cluster.stop()
  }
  const { violation, coverage } = await world.run(run(), { seed, plan: world.plan })
  expect(violation).toBeNull()
  expect(coverage).toHaveProperty(['schedule: a write timed out'])
})
