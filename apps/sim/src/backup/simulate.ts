import type { Report } from '../report.ts'
import { Deployment } from './deployment.ts'
import { BUCKET_FAULTS, CLUSTER_FAULTS, compact, type Faults, OUTAGES } from './faults.ts'
import { World } from './world.ts'

/** Simulates an embedded service whose backup agents write to a slow or failing bucket. */
export function simulateBackup(options: {
  readonly seed: number
  readonly traceLines: number
}): Promise<Report> {
  const { seed, traceLines } = options
  const world = new World(seed, traceLines)
  return world.run(serve(new Deployment(world)), { seed, plan: world.plan })
}

async function serve(deployment: Deployment): Promise<void> {
  const { world, services, writers, auditor } = deployment
  for (const service of services) service.start()
  if (world.random.chance(0.8)) await deployment.untilSaved()
  await runWithFaults(deployment)
  await deployment.untilHealthy()
  writers.add(1)
  const timeline = await deployment.untilSaved()
  if (world.random.chance(0.3)) await idleThroughOutage(deployment, timeline)
  await auditor.checkRecentWrite()
  await auditor.checkIntact()
  await checkCluster(deployment)
}

/** Runs writes, checks and all kinds of faults concurrently. */
async function runWithFaults(deployment: Deployment): Promise<void> {
  const { world, writers, auditor } = deployment
  const { clock, random } = world
  let isOver = false
  const repeat = async (meanMs: number, action: () => unknown): Promise<void> => {
    for (;;) {
      await clock.sleep(random.whole(0, 2 * meanMs))
      if (isOver) return
      await action()
    }
  }
  const loops = [
    repeat(random.pick([500, 3_000]), () => writers.add(random.chance(0.15) ? 15 : 1)),
    repeat(1_000, () => auditor.sample()),
  ]
  if (random.chance(0.7)) loops.push(repeat(2_000, () => inject(deployment, BUCKET_FAULTS)))
  if (random.chance(0.4)) loops.push(repeat(3_000, () => compact(deployment)))
  for (const loop of loops) world.spawn(loop)
  for (let count = random.whole(1, 3); count > 0; count--) {
    await clock.sleep(random.whole(0, 5_000))
    await inject(deployment, CLUSTER_FAULTS)
  }
  await clock.sleep(random.whole(0, 3_000))
  isOver = true
  await Promise.all(loops)
}

/** Checks that the archive eventually covers an idle period during which the agent was down. */
async function idleThroughOutage(deployment: Deployment, timeline: string | null): Promise<void> {
  const { world, auditor } = deployment
  const since = world.timeOfDay()
  await inject(deployment, OUTAGES)
  const time = world.random.whole(since, world.timeOfDay())
  await deployment.untilHealthy()
  // A new timeline leaves a gap before its first full backup.
  if ((await deployment.untilSaved()) !== timeline) return
  await world.eventually('the idle period is covered', async () => {
    await world.clock.sleep(world.plan.intervalMs)
    return await auditor.checkTime(time)
  })
}

async function checkCluster(deployment: Deployment): Promise<void> {
  const { world, history } = deployment
  await world.eventually('all keys are read', async () => {
    const read = await deployment.call(history, (client) => client.range({ prefix: '' }))
    if (read === null) return false
    const pairs = new Map(read.pairs.map((pair) => [pair.keyText, pair]))
    const state = { revision: read.revision, pairs }
    const difference = history.compare(state)
    if (difference !== null) world.violated('no lost write', `the cluster ${difference}`)
    return true
  })
}

async function inject(deployment: Deployment, faults: Faults): Promise<void> {
  const [name, fault] = deployment.world.random.pick(Object.entries(faults))
  deployment.world.record(`event: ${name}`, '')
  await fault(deployment)
}
