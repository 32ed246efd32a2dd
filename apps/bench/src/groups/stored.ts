import { setTimeout as sleep } from 'node:timers/promises'
import { preciseCpuMsOf } from '../etcd/usage.ts'
import { interleave, roundCount, samplesOf } from '../interleave.ts'
import { figure, type Row } from '../report.ts'
import { GroupCluster } from './cluster.ts'
import { meanOf, mebibytesOf, secondsOf } from './measures.ts'
import { chosenSizes, SECONDS } from './settings.ts'
import { type Subject, subjects } from './subjects.ts'

/** Long enough for the hosts to compare the positions of their unloaded groups. */
const START_SECONDS = 15

const METRICS = [
  ['creationRate', 'groups created', '/s'],
  ['firstWriteSeconds', 'restart, until the first write', 's'],
  ['startCpuSeconds', `CPU time per process in its first ${START_SECONDS} s`, 's'],
  ['heapBytes', 'heap per unloaded group', 'B'],
  ['mebibytes', 'resident memory per process', 'MiB'],
  ['writeRate', 'writes to unloaded groups', '/s'],
] as const

type Result = Record<(typeof METRICS)[number][0], number>

/** Measures group hosts that store many more groups than they keep loaded. */
export async function* benchStoredGroups(progress: (what: string) => void): AsyncGenerator<Row> {
  for (const groups of chosenSizes([100_000])) {
    const section = `${figure(groups)} unloaded groups`
    const systems = await subjects(['unloading'], groups, '')
    const results = await interleave(systems, roundCount(1), (subject, round) => {
      progress(`${section}, round ${round + 1}`)
      return measure(subject, groups)
    })
    for (const [metric, what, unit] of METRICS)
      yield { section, what, unit, samples: samplesOf(results, (result) => result[metric]) }
  }
}

async function measure(subject: Subject, groups: number): Promise<Result> {
  await using cluster = await GroupCluster.create(subject, groups)
  const mean = async (request: string): Promise<number> =>
    (await cluster.request(request)).flat().reduce((sum, value) => sum + value, 0) / 3
  await cluster.start()
  const emptyHeapBytes = await mean('heap')
  const creationSeconds = await secondsOf(async () => {
    await cluster.request('create')
    await cluster.awaitUnloaded()
  })

  await cluster.killAll()
  const firstWriteSeconds = await secondsOf(async () => {
    await cluster.start()
    await cluster.write(groups - 1)
  })
  await sleep(Math.max(0, START_SECONDS - firstWriteSeconds) * 1_000)
  const startCpuSeconds = (await meanOf(cluster.pids, preciseCpuMsOf)) / 1_000
  const heapBytes = ((await mean('heap')) - emptyHeapBytes) / groups
  const mebibytes = await meanOf(cluster.pids, mebibytesOf)
  const writeRate = 3 * (await mean(`scan ${SECONDS.warm}`))
  const creationRate = groups / creationSeconds
  return { creationRate, firstWriteSeconds, startCpuSeconds, heapBytes, mebibytes, writeRate }
}
