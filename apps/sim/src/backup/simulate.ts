import type { Faults } from '../harness/faults.ts'
import type { Report } from '../report.ts'
import { Deployment } from './deployment.ts'
import {
  type Actions,
  BUCKET_FAULTS,
  CLUSTER_ACTIONS,
  compact,
  createFaults,
  jumpClock,
  shutDown,
} from './faults.ts'
import { editVolatileKey, putBack } from './put-back.ts'
import type { Service } from './service.ts'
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
  const { world, services, writers, leases, users, auditor, clocks } = deployment
  const faults = createFaults(deployment)
  for (const service of services) service.start()
  if (world.random.chance(0.8)) await deployment.untilSaved()
  await runWithFaults(deployment, faults)
  clocks.synchronize()
  await deployment.untilHealthy()
  writers.add(1)
  const timeline = await deployment.untilSaved()
  await checkStatusTime(deployment)
  // No write follows these changes, so they must cause a flush by themselves.
  if (world.plan.hasLeases) await leases.change()
  if (world.plan.hasUsers) await users.change()
  await untilAudited(deployment, 'all leases and users are saved', () => auditor.checkLatest())
  // A period in which a lease expires is not idle.
  const canIdle = world.plan.clockErrorMs === 0 && !world.plan.hasLeases
  if (canIdle && world.random.chance(0.6)) await idleThroughOutage(deployment, faults, timeline)
  await auditor.checkRecentWrite()
  await auditor.checkIntact()
}

/** Runs writes, checks and all kinds of faults concurrently. */
async function runWithFaults(deployment: Deployment, faults: Faults<Service>): Promise<void> {
  const { world, writers, leases, users, auditor } = deployment
  const { clock, random, plan } = world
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
  if (random.chance(0.7)) loops.push(repeat(2_000, () => perform(deployment, BUCKET_FAULTS)))
  if (random.chance(0.4)) loops.push(repeat(3_000, () => compact(deployment)))
  if (plan.hasClockJumps) loops.push(repeat(4_000, () => jumpClock(deployment)))
  if (plan.hasLeases) loops.push(repeat(1_500, () => leases.change()))
  if (plan.hasUsers) loops.push(repeat(3_000, () => users.change()))
  if (plan.hasPutBacks) loops.push(repeat(1_500, () => editVolatileKey(deployment)))
  if (plan.hasPutBacks) loops.push(repeat(2_000, () => putBack(deployment)))
  for (const loop of loops) world.spawn(loop)
  const operate = async (): Promise<void> => {
    for (let count = random.whole(1, 2); count > 0; count--) {
      await clock.sleep(random.whole(0, 5_000))
      if (random.chance(0.8)) await perform(deployment, CLUSTER_ACTIONS)
    }
    await clock.sleep(random.whole(0, 3_000))
  }
  await faults.during(operate, random.pick([4, 12]))
  isOver = true
  await Promise.all(loops)
}

/** Checks that the status does not keep a time in the future after the clocks were corrected. */
async function checkStatusTime(deployment: Deployment): Promise<void> {
  const { world, writers, auditor } = deployment
  // The agent notices the correction at its next poll, and publishes it with the next write.
  for (let writes = 0; !(await auditor.isStatusTimeValid()); writes++) {
    if (writes === 3) return world.violated('honest status', 'its time stays in the future')
    await world.clock.sleep(world.plan.intervalMs)
    writers.add(1)
    await deployment.untilSaved()
  }
}

/** Checks that the archive eventually covers an idle period during which the agent was down. */
async function idleThroughOutage(
  deployment: Deployment,
  faults: Faults<Service>,
  timeline: string | null,
): Promise<void> {
  const { world, auditor } = deployment
  const since = world.timeOfDay()
  await (world.random.chance(0.5) ? shutDown(deployment) : faults.inject())
  const time = world.random.whole(since, world.timeOfDay())
  await deployment.untilHealthy()
  // A new timeline leaves a gap before its first full backup.
  if ((await deployment.untilSaved()) !== timeline) return
  // An outage can last longer than the retention period.
  if (!auditor.mustRetain(time)) return
  await untilAudited(deployment, 'the idle period is covered', () => auditor.checkTime(time))
}

/** Repeats a check once per backup interval until it returns true. */
function untilAudited(
  { world }: Deployment,
  what: string,
  check: () => Promise<boolean>,
): Promise<void> {
  return world.eventually(what, async () => {
    if (await check()) return true
    await world.clock.sleep(world.plan.intervalMs)
    return false
  })
}

async function perform(deployment: Deployment, actions: Actions): Promise<void> {
  const [name, action] = deployment.world.random.pick(Object.entries(actions))
  deployment.world.record(`event: ${name}`, '')
  await action(deployment)
}
