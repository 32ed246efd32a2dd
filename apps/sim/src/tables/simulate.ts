import { AUDIT, type Rows } from '@coracle/test-fixtures/tables'
import type { Report } from '../report.ts'
import { Deployment } from './deployment.ts'
import { EVENTS } from './events.ts'
import { processJobs } from './jobs.ts'
import { isSame, readLog, readPuts } from './serializability-checker.ts'
import { migrateRows } from './migration.ts'
import { RACES } from './races.ts'
import { runSchedule } from './schedule.ts'
import { expireSessions } from './sessions.ts'
import { World } from './world.ts'

/** Simulates applications that use `@coracle/tables` during faults, overload and restores. */
export function simulateTables(options: {
  readonly seed: number
  readonly traceLines: number
}): Promise<Report> {
  const { seed, traceLines } = options
  const world = new World(seed, traceLines)
  return world.run(serve(world), { seed, plan: world.plan })
}

async function serve(world: World): Promise<void> {
  const { clock, random } = world
  const deployment = await Deployment.start(world)
  // Keep each run short so that more seeds can be tested.
  for (let count = random.whole(1, 3); count > 0; count--) {
    await clock.sleep(random.whole(10, 100))
    const [name, event] = random.pick(Object.entries(world.plan.callers === 0 ? RACES : EVENTS))
    world.record(`event: ${name}`, '')
    await event(deployment)
  }
  await clock.sleep(100)
  await settle(deployment)
  const isAboutRows = random.chance(0.2)
  if (isAboutRows) await random.pick([expireSessions, migrateRows])(deployment)
  else if (random.chance(0.2)) await processJobs(deployment)
  else if (random.chance(0.15)) await runSchedule(deployment)
  await close(deployment)
}

/**
 * Stops fault injection, then checks that all requests complete and that the transaction history is
 * serializable.
 */
async function settle(deployment: Deployment): Promise<void> {
  const { world, checker, services } = deployment
  deployment.stopCallers()
  for (const { link } of services) link.faults = 0
  await world.eventually('all calls completed', () => checker.open.length === 0)
  // Wait for delayed requests to arrive.
  await world.clock.sleep(200)
  const code = await world.random.pick(services).call(AUDIT)
  if (code !== null) world.violated('liveness', `the final call failed with ${code}`)
  await deployment.invariants.finish()
  const rows = checker.check(await deployment.readHistory(), Infinity)
  if (world.plan.hasConsumers) await awaitConsumers(deployment, rows)
}

/** Checks that all live queries converge and that every job completes exactly once. */
async function awaitConsumers(deployment: Deployment, rows: Rows): Promise<void> {
  const { world, checker, services } = deployment
  let history = await deployment.readHistory()
  const red = [...rows]
    .sort(([a], [b]) => a - b)
    .flatMap(([key, value]) => (value.color === 'red' ? { key, value } : []))
  await world.eventually('the live queries show the last state', () =>
    services.every(({ liveResult }) => isSame(liveResult, red)),
  )
  const jobs = readLog(history).filter(({ hasJob }) => hasJob)
  await world.eventually('every job is finished', async () => {
    history = await deployment.readHistory()
    return readPuts(history, 'done').length >= jobs.length
  })
  checker.check(history, Infinity)
}

async function close({ world, services, cluster }: Deployment): Promise<void> {
  let open = services.length
  for (const { db } of services) world.spawn(db.close().then(() => open--))
  await world.eventually('every process has closed', () => open === 0)
  await cluster.stop()
}
