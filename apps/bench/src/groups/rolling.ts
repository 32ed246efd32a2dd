import { setTimeout as sleep } from 'node:timers/promises'
import { interleave, roundCount, samplesOf } from '../interleave.ts'
import { figure, type Row } from '../report.ts'
import { GroupCluster, POSITIONS } from './cluster.ts'
import { secondsOf } from './measures.ts'
import { chosenSizes, SECONDS } from './settings.ts'
import { type Subject, subjects } from './subjects.ts'

const ACTIVE_GROUPS = 100

const METRICS = [
  ['seconds', 'restart of all three processes, one at a time', 's'],
  ['longestMs', 'longest write on a process that keeps running', 'ms'],
  ['failures', 'failed writes', ''],
] as const

type Result = Record<(typeof METRICS)[number][0], number>

/** Restarts group hosts as the manual recommends, while each of them writes to the active groups. */
export async function* benchRollingRestart(progress: (what: string) => void): AsyncGenerator<Row> {
  for (const groups of chosenSizes([10_000])) {
    const section = `rolling restart with ${figure(groups)} groups`
    const systems = await subjects(['coracle'], groups, '')
    const results = await interleave(systems, roundCount(3), (subject, round) => {
      progress(`${section}, round ${round + 1}`)
      return measure(subject, groups)
    })
    for (const [metric, what, unit] of METRICS)
      yield { section, what, unit, samples: samplesOf(results, (result) => result[metric]) }
  }
}

async function measure(subject: Subject, groups: number): Promise<Result> {
  await using cluster = await GroupCluster.create(subject, groups)
  await cluster.start()
  await cluster.createGroups()
  await cluster.spreadLeaders()
  await sleep(SECONDS.rest * 1_000)
  const result = { seconds: 0, longestMs: 0, failures: 0 }
  for (const position of POSITIONS) {
    const survivors = POSITIONS.filter((other) => other !== position)
    await cluster.request(`load ${ACTIVE_GROUPS}`, survivors)
    await sleep(SECONDS.rest * 1_000)
    result.seconds += await secondsOf(async () => {
      await cluster.request('close', [position])
      await cluster.kill(position)
      await cluster.start()
      await cluster.awaitSettled()
    })
    for (const [failures = 0, longestMs = 0] of await cluster.request('load 0', survivors)) {
      result.failures += failures
      result.longestMs = Math.max(result.longestMs, longestMs)
    }
  }
  return result
}
