/** Compares the overhead of `raft-core` with that of openraft, in openraft's own benchmark setup. */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { leaderOf, startNodes } from './in-process.ts'
import { interleave, roundCount } from './interleave.ts'
import { figure, type Row } from './report.ts'
import { relativeTo } from './statistics.ts'

/** The commands of openraft's program are empty in every row, because it has no size option. */
const WORKLOADS = [
  { bytes: 0, inFlight: 1 },
  { bytes: 0, inFlight: 64 },
  { bytes: 0, inFlight: 256 },
  { bytes: 0, inFlight: 4_096 },
  { bytes: 256, inFlight: 256 },
]

/** Returns the seconds that `count` proposals take on a new cluster, after as many for warm-up. */
type System = (inFlight: number, count: number) => Promise<number>

export async function* benchOpenraft(progress: (what: string) => void): AsyncGenerator<Row> {
  const program = process.env['CORACLE_BENCH_OPENRAFT']
  if (!program) progress('CORACLE_BENCH_OPENRAFT is not set')
  for (const { bytes, inFlight } of WORKLOADS) {
    const coracle: System = (...load) => timeCoracle(new Uint8Array(bytes), ...load)
    const systems = { Coracle: coracle, ...(program && { openraft: openraft(program) }) }
    const count = inFlight === 1 ? 2 ** 15 : 2 ** 20
    const rates = await interleave<System, number>(
      systems,
      roundCount(5),
      async (time) => count / (await time(inFlight, count)),
    )
    const what = `proposals of ${bytes} bytes, ${figure(inFlight)} in flight`
    yield { what, unit: '/s', ...relativeTo('openraft', rates) }
  }
}

async function timeCoracle(command: Uint8Array, inFlight: number, count: number): Promise<number> {
  const nodes = await startNodes({ learners: [], slow: null })
  try {
    const leader = await leaderOf(nodes)
    const client = async (): Promise<void> => {
      for (let left = count / inFlight; left > 0; left--) await leader.propose(command)
    }
    const run = (): Promise<unknown> => Promise.all(Array.from({ length: inFlight }, client))
    await run()
    return await secondsOf(run)
  } finally {
    for (const node of nodes) await node[Symbol.asyncDispose]()
  }
}

/**
 * The program has no warm-up phase, so a run of `count` proposals is subtracted from a run of twice
 * as many. On two cores, it is fastest with one worker of each kind.
 */
function openraft(program: string): System {
  return async (inFlight, count) => {
    const flags = ['--client-workers=1', '--server-workers=1', `--clients=${inFlight}`]
    const time = (operations: number): Promise<number> =>
      secondsOf(() => promisify(execFile)(program, [...flags, `--operations=${operations}`]))
    return (await time(2 * count)) - (await time(count))
  }
}

async function secondsOf(work: () => Promise<unknown>): Promise<number> {
  const began = performance.now()
  await work()
  return (performance.now() - began) / 1_000
}
