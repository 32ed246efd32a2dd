/**
 * Tests that a schedule with retries loses no tick. Its transactions time out or hang while its
 * process keeps the leadership, requests fail, and a process may crash.
 */
import { coordination, type ScheduledRun } from '@coracle/coordination'
import { table, TablesError, typed } from '@coracle/tables'
import { type Process, startFleet, stopFleet } from './fleet.ts'
import type { Dependencies } from './service.ts'

const TICKS = 6
const TICK_MS = 200
const WRITE_TIMEOUT_MS = 300
const RUN_TIMEOUT_MS = 1_000
/** Keeps the run short, because the backoff doubles after each failure. */
const MAX_STALLS = 3
/** Longer than the usual liveness timeout, to allow for the backoff of all attempts. */
const MAX_SCHEDULE_MS = 300_000
const TABLES = { reports: table({ key: typed<number>(), schema: typed<object>() }) }

export async function runSchedule(deps: Dependencies): Promise<void> {
  const { world, cluster } = deps
  const { clock, random } = world
  world.record('event: a schedule', '')
  const fleet = await startFleet(deps, TABLES)
  const firstTick = Math.ceil(clock.now) + TICK_MS
  // Without a cursor, the schedule would start at its first election, which faults can delay.
  await cluster.admin.client.put(
    'report.cursor',
    `${new Date(firstTick - 1).toISOString()} passed 1`,
  )
  const ticks = Array.from({ length: TICKS }, (_, at) => firstTick + at * TICK_MS)
  const next = (after: Date): Date | null => {
    const tick = ticks.find((each) => each > after.getTime())
    return tick === undefined ? null : new Date(tick)
  }
  const [survivor] = fleet as [Process<typeof TABLES>]
  let stalls = 0

  const write = async ({ db, link }: typeof survivor, { tick, held }: ScheduledRun) => {
    if (link !== survivor.link && random.chance(0.05)) link.isAlive = false
    const fault = stalls < MAX_STALLS ? random.pick(['write', 'write', 'job', null, null]) : null
    if (fault !== null) stalls++
    if (fault === 'job') await clock.sleep(2 * RUN_TIMEOUT_MS)
    // The outage is shorter than the lease, so the run fails without being interrupted.
    if (fault === 'write') {
      link.reach = 'silent'
      clock.after(WRITE_TIMEOUT_MS + 50, () => (link.reach = 'open'))
    }
    await db.transaction(({ reports }) => reports.put(tick.getTime(), {}), {
      held,
      timeoutMs: WRITE_TIMEOUT_MS,
    })
  }
  const onError = ({ message, cause }: Error): void => {
    const isTimeout = cause instanceof TablesError && cause.code === 'TIMEOUT'
    world.record(isTimeout ? 'schedule: a write timed out' : 'schedule: an error', message)
  }
  const options = { next, runs: 'at-least-once', missed: 'all' } as const
  const limits = { maxAttempts: 10, timeoutMs: RUN_TIMEOUT_MS }
  const running = new Set(fleet)
  for (const member of fleet) {
    const { schedule } = coordination(member.link.client, { ttl: 3, onError })
    const ended = schedule('report', { ...options, ...limits }, (run) => write(member, run))
    world.spawn(ended.then(() => running.delete(member)))
  }
  const deadline = clock.now + MAX_SCHEDULE_MS
  while ([...running].some(({ link }) => link.isAlive)) {
    if (clock.now > deadline) world.violated('liveness', 'the schedule did not end')
    await clock.sleep(TICK_MS)
  }

  const written = await survivor.db.read(({ reports }) => reports.list())
  const lost = ticks.filter((tick) => !written.some(({ key }) => key === tick))
  if (lost.length > 0) world.violated('no lost tick', `the ticks ${lost.join()} wrote nothing`)
  await stopFleet(deps, fleet, [])
}
