import { readdir } from 'node:fs/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { freeAddresses } from '@coracle/tooling-test-support'
import { cpuMsOf, memoryOf } from '../etcd/usage.ts'
import { buildGoProgram } from '../go-program.ts'
import { interleave, roundCount, samplesOf } from '../interleave.ts'
import { figure, type Row } from '../report.ts'
import { divideRounds } from '../statistics.ts'
import { GroupCluster, type System } from './cluster.ts'

const MEMBER = fileURLToPath(new URL('groups-member.js', import.meta.url))
const SIZES = (process.env['CORACLE_BENCH_GROUPS'] ?? '100,1000').split(',').map(Number)
const ROUNDS = roundCount(3)
/** With separate adapters, each group needs three ports, and about 13 descriptors per process. */
const MAX_SEPARATE_GROUPS = 100
const SECONDS = { warmUp: 4, load: 4, rest: 1, idle: 3 }
/** The position of the process that is killed. */
const VICTIM = 0

/** The result of one round. Resource usage is the mean of the three processes. */
interface Result {
  readonly rate: number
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

interface Subject extends System {
  readonly measuresRestart?: boolean
}

const METRICS = [
  ['rate', 'proposals', '/s'],
  ['idlePercent', 'idle CPU per process', '% of a core'],
  ['mebibytes', 'resident memory per process', 'MiB'],
  ['descriptors', 'file descriptors per process', ''],
  ['startupSeconds', 'startup, until every group has a leader', 's'],
  ['failoverSeconds', 'SIGKILL, until every group has a leader', 's'],
] as const

const RESTART_METRICS = [
  ['spreadSeconds', 'restart, until the leaders have spread again', 's'],
  ['disturbedGroups', 'elections in groups that the killed process did not lead', ''],
] as const

/**
 * Compares many Raft groups on shared adapters with separate adapters and with dragonboat. Each
 * round starts three new processes, which use fsync and plaintext TCP.
 */
export async function* benchGroups(progress: (what: string) => void): AsyncGenerator<Row> {
  progress('building dragonboat')
  await using go = await buildGoProgram('go-libraries')
  for (const groups of SIZES) {
    const section = `${figure(groups)} groups`
    const results = await interleave(await subjects(groups, go.path), ROUNDS, (subject, round) => {
      progress(`${section}, round ${round + 1}: ${subject.args.at(-1)}`)
      return measure(subject, groups)
    })
    for (const [metric, what, unit] of METRICS) {
      const samples = samplesOf(results, (result) => result[metric])
      const { Coracle: ours = [], ...others } = samples
      const ratios: Record<string, number[]> = {}
      for (const [name, theirs] of Object.entries(others))
        ratios[`Coracle / ${name}`] = divideRounds(ours, theirs)
      yield { section, what, unit, samples, ratios }
    }
    const restarts = { Coracle: results['Coracle']?.flatMap(({ restart }) => restart ?? []) ?? [] }
    for (const [metric, what, unit] of RESTART_METRICS)
      yield { section, what, unit, samples: samplesOf(restarts, (restart) => restart[metric]) }
  }
}

async function subjects(groups: number, goProgram: string): Promise<Record<string, Subject>> {
  const coracle = async (kind: string, ports: number): Promise<System> => ({
    program: process.execPath,
    args: [MEMBER, kind],
    addresses: await freeAddresses(ports),
  })
  return {
    Coracle: { ...(await coracle('shared', 3)), measuresRestart: true },
    ...(groups <= MAX_SEPARATE_GROUPS && {
      'separate adapters': await coracle('separate', 3 * groups),
    }),
    dragonboat: {
      program: goProgram,
      args: ['dragonboat-groups'],
      addresses: await freeAddresses(3),
    },
  }
}

async function measure(subject: Subject, groups: number): Promise<Result> {
  await using cluster = await GroupCluster.create(subject, groups)
  const startupSeconds = await secondsOf(async () => {
    await cluster.start()
    await cluster.awaitLeaders()
  })
  await cluster.spreadLeaders()

  await cluster.rate(SECONDS.warmUp)
  const rate = await cluster.rate(SECONDS.load)
  await sleep(SECONDS.rest * 1_000)
  const idlePercent = await meanOf(cluster.pids, idlePercentOf)
  const mebibytes = (await meanOf(cluster.pids, memoryOf)) / 2 ** 20
  const descriptors = Math.round(await meanOf(cluster.pids, descriptorsOf))

  // The load may have caused elections.
  await cluster.spreadLeaders()
  const before = subject.measuresRestart ? await termsOfOtherLeaders(cluster) : null
  const failoverSeconds = await secondsOf(async () => {
    await cluster.kill(VICTIM)
    await cluster.awaitLeaders()
  })
  const restart = before && (await measureRestart(cluster, before))
  return { rate, idlePercent, mebibytes, descriptors, startupSeconds, failoverSeconds, restart }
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

async function idlePercentOf(pid: number): Promise<number> {
  const beforeMs = await cpuMsOf(pid)
  const seconds = await secondsOf(() => sleep(SECONDS.idle * 1_000))
  const usedSeconds = ((await cpuMsOf(pid)) - beforeMs) / 1_000
  return (100 * usedSeconds) / seconds
}

async function descriptorsOf(pid: number): Promise<number> {
  return (await readdir(`/proc/${pid}/fd`)).length
}

async function meanOf(
  pids: readonly number[],
  measureProcess: (pid: number) => Promise<number>,
): Promise<number> {
  const values = await Promise.all(pids.map((pid) => measureProcess(pid)))
  return values.reduce((total, value) => total + value, 0) / values.length
}

async function secondsOf(action: () => Promise<unknown>): Promise<number> {
  const began = performance.now()
  await action()
  return (performance.now() - began) / 1_000
}
