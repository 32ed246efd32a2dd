import { spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { figure, type Row } from '../report.ts'
import { median } from '../statistics.ts'
import { type Load, startTrio, type Trio } from './trio.ts'

const MEMBER = fileURLToPath(new URL('replica-member.js', import.meta.url))
const PYSYNCOBJ = fileURLToPath(new URL('../pysyncobj-member.py', import.meta.url))
const ROUNDS = 3

/** The first also warms up the code for the last, which makes too few calls for that. */
const LOADS: readonly Load[] = [
  { inFlight: 256, pace: 'together' },
  { inFlight: 256, pace: 'apart' },
  { inFlight: 1, pace: 'together' },
]

/** A replica beside bare `propose`: three processes, on files with fsync and TCP with a secret. */
export async function* benchReplica(progress: (what: string) => void): AsyncGenerator<Row> {
  const peer = await pySyncObjRates(progress)
  await using replica = await startTrio(process.execPath, [MEMBER, 'replica'])
  await using bare = await startTrio(process.execPath, [MEMBER, 'bare'])
  for (const load of LOADS) {
    const [value = 0, proposals = 0] = await medianRates([replica, bare], load)
    const theirs = peer.get(load.inFlight)
    const notes = [
      `${Math.round((100 * value) / proposals)} % of propose (${figure(proposals)} /s)`,
    ]
    if (theirs !== undefined)
      notes.push(`${figure(value / theirs)} times PySyncObj (${figure(theirs)} /s)`)
    const apart = load.pace === 'apart' ? ', each from its own task' : ''
    yield {
      what: `calls of 256 bytes, ${load.inFlight} in flight${apart}`,
      value,
      unit: '/s',
      note: notes.join('; '),
    }
  }
}

/** The rate of the better tuning, by the number of calls in flight; none if it is not installed. */
async function pySyncObjRates(
  progress: (what: string) => void,
): Promise<ReadonlyMap<number, number>> {
  const best = new Map<number, number>()
  if (spawnSync('python3', ['-c', 'import pysyncobj']).status !== 0) return best
  for (const tuning of ['unbatched', 'batched']) {
    progress(`PySyncObj, ${tuning}`)
    await using trio = await startTrio('python3', [PYSYNCOBJ, tuning])
    for (const load of LOADS.filter(({ pace }) => pace === 'together')) {
      const rates = await medianRates([trio], load)
      best.set(load.inFlight, Math.max(...rates, best.get(load.inFlight) ?? 0))
    }
  }
  return best
}

/** The subjects take turns, so that a change of the machine's speed affects all. Round 0 warms up. */
async function medianRates(subjects: readonly Trio[], load: Load): Promise<readonly number[]> {
  const runs = subjects.map((subject) => ({ subject, rates: [] as number[] }))
  for (let round = 0; round <= ROUNDS; round++)
    for (const { subject, rates } of runs) rates.push(await subject.rate(load))
  return runs.map(({ rates }) => median(rates.slice(1)))
}
