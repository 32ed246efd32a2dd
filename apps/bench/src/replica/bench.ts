import { spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { figure, type Row } from '../report.ts'
import { median, relativeTo } from '../statistics.ts'
import { type Load, measureInTurns, MEMBER, startTrio } from '../trio.ts'
import { measureLargeState } from './large-state.ts'

const PYSYNCOBJ = fileURLToPath(new URL('../pysyncobj-member.py', import.meta.url))

const LOADS: readonly Load[] = [
  { inFlight: 256, pace: 'together' },
  { inFlight: 256, pace: 'apart' },
  { inFlight: 1, pace: 'together' },
]

export async function* benchReplica(progress: (what: string) => void): AsyncGenerator<Row> {
  yield* measureCalls(progress)
  yield* measureLargeState()
}

/**
 * Compares replica commands with raw `propose` calls, using three processes, fsync and encrypted
 * TCP.
 */
async function* measureCalls(progress: (what: string) => void): AsyncGenerator<Row> {
  const peer = await pySyncObjRates(progress)
  await using replica = await startTrio(process.execPath, [MEMBER, 'replica'])
  await using bare = await startTrio(process.execPath, [MEMBER, 'bare'])
  for (const load of LOADS) {
    const rates = await measureInTurns({ replica, propose: bare }, load)
    const theirs = peer.get(load)
    const apart = load.pace === 'apart' ? ', each from its own task' : ''
    yield {
      what: `calls of 256 bytes, ${load.inFlight} in flight${apart}`,
      unit: '/s',
      ...relativeTo('propose', rates),
      ...(theirs && { note: `PySyncObj: ${figure(theirs)} /s, without fsync or TLS` }),
    }
  }
}

/**
 * Returns PySyncObj's best throughput for each supported workload, or an empty map if it is not
 * installed.
 */
async function pySyncObjRates(
  progress: (what: string) => void,
): Promise<ReadonlyMap<Load, number>> {
  const best = new Map<Load, number>()
  if (spawnSync('python3', ['-c', 'import pysyncobj']).status !== 0) return best
  for (const tuning of ['unbatched', 'batched']) {
    progress(`PySyncObj, ${tuning}`)
    await using trio = await startTrio('python3', [PYSYNCOBJ, tuning])
    for (const load of LOADS.filter(({ pace }) => pace === 'together')) {
      const rates = Object.values(await measureInTurns({ trio }, load)).map(median)
      best.set(load, Math.max(...rates, best.get(load) ?? 0))
    }
  }
  return best
}
