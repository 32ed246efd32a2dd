import { setTimeout as sleep } from 'node:timers/promises'
import { buildGoProgram } from '../go-program.ts'
import { interleave, roundCount } from '../interleave.ts'
import { figure, type Row } from '../report.ts'
import { median } from '../statistics.ts'
import { GroupCluster, TimeLimitError } from './cluster.ts'
import { compare, idlePercentOf, meanOf, mebibytesOf, secondsOf } from './measures.ts'
import { chosenSizes, chosenSystems, SECONDS } from './settings.ts'
import { type Subject, subjects } from './subjects.ts'

const ACTIVE_GROUPS = 100
/** The number of idle groups whose first write is timed. */
const WOKEN_GROUPS = 15
/** Lets the groups pause, and V8 begin to release memory. */
const SETTLE_SECONDS = 12
/** dragonboat quiesces a group after 20 election timeouts without activity. */
const QUIESCE_SECONDS = 25

const METRICS = {
  creation: ['creation, until every group has a leader', 's'],
  spread: ['then, until the leaders have spread', 's'],
  idlePercent: ['idle CPU per process', '% of a core'],
  mebibytes: ['idle resident memory per process', 'MiB'],
  firstWrite: ['first write to an idle group', 'ms'],
  rateAlone: [`proposals in ${ACTIVE_GROUPS} groups, alone`, '/s'],
  rateAmongIdle: [`proposals in ${ACTIVE_GROUPS} groups, among the idle groups`, '/s'],
  keptPercent: ['throughput kept among the idle groups', '%'],
  failover: ['SIGKILL, until every group has a leader', 's'],
  firstRequest: ['restart, until the first write', 's'],
  startup: ['restart, until every group runs', 's'],
} as const

type Metric = keyof typeof METRICS

/** A step that did not complete has its error. The steps that depend on it are missing. */
type Result = Partial<Record<Metric, number | TimeLimitError>>

/** Compares mostly idle groups on a group host with dragonboat, with and without its quiescence. */
export async function* benchIdleGroups(progress: (what: string) => void): AsyncGenerator<Row> {
  const ids = chosenSystems(['coracle', 'dragonboat', 'quiesce'])
  progress('building dragonboat')
  await using go = await buildGoProgram('go-libraries')
  for (const groups of chosenSizes([1_000, 10_000])) {
    const section = `${figure(groups)} mostly idle groups`
    const systems = await subjects(ids, groups, go.path)
    const results = await interleave(systems, roundCount(3), async (subject, round) => {
      const result: Result = {}
      // A round takes minutes, so an interrupted run should show the values that it has.
      for await (const [metric, value] of measure(subject, groups)) {
        const text = typeof value === 'number' ? figure(value) : value.message
        progress(`${section}, round ${round + 1}: ${subject.id}: ${metric}: ${text}`)
        result[metric] = value
      }
      return result
    })
    for (const metric of Object.keys(METRICS) as Metric[])
      yield { section, ...rowOf(metric, results) }
  }
}

/** Omits a system unless it completed the step in every round, and adds its failures as a note. */
function rowOf(metric: Metric, results: Readonly<Record<string, readonly Result[]>>): Row {
  const samples: Record<string, number[]> = {}
  const failures: string[] = []
  for (const [name, rounds] of Object.entries(results)) {
    const values = rounds.map((result) => result[metric])
    if (values.every((value) => typeof value === 'number')) samples[name] = values
    for (const value of values)
      if (value instanceof TimeLimitError) failures.push(`with ${name}, ${value.message}`)
  }
  const [what, unit] = METRICS[metric]
  return { what, unit, ...compare(samples), note: failures.join('; ') }
}

async function* measure(
  subject: Subject,
  groups: number,
): AsyncGenerator<readonly [Metric, number | TimeLimitError]> {
  const rateAlone = await measureAlone(subject)
  yield ['rateAlone', rateAlone]

  await using cluster = await GroupCluster.create(subject, groups)
  await cluster.start()
  const creation = await attempt(secondsOf(() => cluster.createGroups()))
  yield ['creation', creation]
  if (creation instanceof TimeLimitError) return
  yield ['spread', await attempt(secondsOf(() => cluster.spreadLeaders()))]

  await sleep((subject.id === 'quiesce' ? QUIESCE_SECONDS : SETTLE_SECONDS) * 1_000)
  yield ['idlePercent', await meanOf(cluster.pids, (pid) => idlePercentOf(pid, SECONDS.idle))]
  yield ['mebibytes', await meanOf(cluster.pids, mebibytesOf)]
  yield ['firstWrite', await attempt(firstWriteMs(cluster, groups))]
  const rateAmongIdle = await warmRate(cluster)
  yield ['rateAmongIdle', rateAmongIdle]
  yield ['keptPercent', (100 * rateAmongIdle) / rateAlone]

  const failover = secondsOf(async () => {
    await cluster.kill(0)
    await cluster.awaitLeaders()
  })
  yield ['failover', await attempt(failover)]

  await cluster.killAll()
  const restartMs = performance.now()
  const sinceRestart = (): number => (performance.now() - restartMs) / 1_000
  await cluster.start()
  // Both systems would otherwise start this group last.
  yield ['firstRequest', await attempt(cluster.write(groups - 1).then(sinceRestart))]
  yield ['startup', await attempt(cluster.awaitRunning().then(sinceRestart))]
}

async function measureAlone(subject: Subject): Promise<number> {
  await using cluster = await GroupCluster.create(subject, ACTIVE_GROUPS)
  await cluster.start()
  await cluster.createGroups()
  await cluster.spreadLeaders()
  return await warmRate(cluster)
}

async function warmRate(cluster: GroupCluster): Promise<number> {
  await cluster.rate(SECONDS.warm, ACTIVE_GROUPS)
  return await cluster.rate(SECONDS.load, ACTIVE_GROUPS)
}

/** Returns the median latency of one write to each of the last groups. */
async function firstWriteMs(cluster: GroupCluster, groups: number): Promise<number> {
  const seconds: number[] = []
  for (let group = Math.max(0, groups - WOKEN_GROUPS); group < groups; group++)
    seconds.push(await secondsOf(() => cluster.write(group)))
  return median(seconds) * 1_000
}

async function attempt(measuring: Promise<number>): Promise<number | TimeLimitError> {
  try {
    return await measuring
  } catch (error) {
    if (error instanceof TimeLimitError) return error
    throw error
  }
}
