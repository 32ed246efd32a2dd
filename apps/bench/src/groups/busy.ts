import { readdir } from 'node:fs/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { buildGoProgram } from '../go-program.ts'
import { interleave, roundCount, samplesOf } from '../interleave.ts'
import { figure, type Row } from '../report.ts'
import { GroupCluster } from './cluster.ts'
import { compare, idlePercentOf, meanOf, mebibytesOf, secondsOf } from './measures.ts'
import { chosenSizes, chosenSystems, SECONDS } from './settings.ts'
import { type Subject, subjects } from './subjects.ts'

/** With separate adapters, each group needs three ports, and about 13 descriptors per process. */
const MAX_SEPARATE_GROUPS = 100
/** The position of the process that is killed. */
const VICTIM = 0

/** The result of one round. Resource usage is the mean of the three processes. */
interface Result {
  readonly coldRate: number
  readonly warmRate: number
  readonly idlePercent: number
  readonly mebibytes: number
  readonly descriptors: number
  readonly startupSeconds: number
  readonly failoverSeconds: number
  readonly restart: Restart | null
}

interface Restart {
  readonly spreadSeconds: number
  /** The groups whose term changed, although the killed process did not lead them. */
  readonly disturbedGroups: number
}

const METRICS = [
  ['coldRate', `proposals, cold (after ${SECONDS.cold} s of load)`, '/s'],
  ['warmRate', `proposals, warm (after ${SECONDS.warm} s of load)`, '/s'],
  ['idlePercent', 'idle CPU per process', '% of a core'],
  ['mebibytes', 'resident memory per process', 'MiB'],
  ['descriptors', 'file descriptors per process', ''],
  ['startupSeconds', 'creation, until every group has a leader', 's'],
  ['failoverSeconds', 'SIGKILL, until every group has a leader', 's'],
] as const

const RESTART_METRICS = [
  ['spreadSeconds', 'restart, until the leaders have spread again', 's'],
  ['disturbedGroups', 'elections in groups that the killed process did not lead', ''],
] as const

/**
 * Compares busy groups on a group host with separate adapters and with dragonboat. Each round starts
 * three new processes, which use fsync and plaintext TCP.
 */
export async function* benchBusyGroups(progress: (what: string) => void): AsyncGenerator<Row> {
  const chosen = chosenSystems(['coracle', 'separate', 'dragonboat'])
  progress('building dragonboat')
  await using go = await buildGoProgram('go-libraries')
  for (const groups of chosenSizes([100, 1_000])) {
    const section = `${figure(groups)} busy groups`
    const ids = chosen.filter((id) => id !== 'separate' || groups <= MAX_SEPARATE_GROUPS)
    const systems = await subjects(ids, groups, go.path)
    const results = await interleave(systems, roundCount(3), (subject, round) => {
      progress(`${section}, round ${round + 1}: ${subject.id}`)
      return measure(subject, groups)
    })
    for (const [metric, what, unit] of METRICS)
      yield { section, what, unit, ...compare(samplesOf(results, (result) => result[metric])) }
    const restarts = { Coracle: results['Coracle']?.flatMap(({ restart }) => restart ?? []) ?? [] }
    for (const [metric, what, unit] of RESTART_METRICS)
      yield { section, what, unit, samples: samplesOf(restarts, (restart) => restart[metric]) }
  }
}

async function measure(subject: Subject, groups: number): Promise<Result> {
  await using cluster = await GroupCluster.create(subject, groups)
  const startupSeconds = await secondsOf(async () => {
    await cluster.start()
    await cluster.createGroups()
  })
  await cluster.spreadLeaders()

  await cluster.rate(SECONDS.cold)
  const coldRate = await cluster.rate(SECONDS.load)
  await cluster.rate(Math.max(0, SECONDS.warm - SECONDS.cold - SECONDS.load))
  const warmRate = await cluster.rate(SECONDS.load)
  await sleep(SECONDS.rest * 1_000)
  const idlePercent = await meanOf(cluster.pids, (pid) => idlePercentOf(pid, SECONDS.rest))
  const mebibytes = await meanOf(cluster.pids, mebibytesOf)
  const descriptors = Math.round(await meanOf(cluster.pids, descriptorsOf))

  // The load may have caused elections.
  await cluster.spreadLeaders()
  const before = subject.id === 'coracle' ? await termsOfOtherLeaders(cluster) : null
  const failoverSeconds = await secondsOf(async () => {
    await cluster.kill(VICTIM)
    await cluster.awaitLeaders()
  })
  const restart = before && (await measureRestart(cluster, before))
  const usage = { idlePercent, mebibytes, descriptors }
  return { coldRate, warmRate, ...usage, startupSeconds, failoverSeconds, restart }
}

/** Returns the terms of the groups that the victim does not lead, by group. */
async function termsOfOtherLeaders(cluster: GroupCluster): Promise<ReadonlyMap<number, number>> {
  const groups = (await cluster.request('leaders')).toSpliced(VICTIM, 1).flat()
  const terms = await cluster.terms()
  return new Map(groups.map((group) => [group, terms[group] ?? 0]))
}

async function measureRestart(
  cluster: GroupCluster,
  termsBefore: ReadonlyMap<number, number>,
): Promise<Restart> {
  const spreadSeconds = await secondsOf(async () => {
    await cluster.start()
    await cluster.spreadLeaders()
  })
  const terms = await cluster.terms()
  const disturbed = [...termsBefore].filter(([group, term]) => terms[group] !== term)
  return { spreadSeconds, disturbedGroups: disturbed.length }
}

async function descriptorsOf(pid: number): Promise<number> {
  return (await readdir(`/proc/${pid}/fd`)).length
}
