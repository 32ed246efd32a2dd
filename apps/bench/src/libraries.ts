import { setTimeout as sleep } from 'node:timers/promises'
import { buildGoProgram } from './go-program.ts'
import { interleave, roundCount } from './interleave.ts'
import { figure, type Row } from './report.ts'
import { divideRounds, median, type Samples } from './statistics.ts'
import { type Load, measureInTurns, MEMBER, startTrio, type Trio } from './trio.ts'

type Trios = Readonly<Record<string, Trio>>

const ROUNDS = roundCount(3)
const IN_FLIGHT = [16, 256, 4_096]
/** With one in flight, the number of proposals that each library has made before a measurement. */
const WARM_UPS = { cold: 6_000, warm: 40_000 }
const PROPOSALS_PER_ROUND = 2_000
/** V8 shrinks its young generation after about eight idle seconds. */
const BURST = { inFlight: 4_096, count: 100_000, idleSeconds: 10 }
/** Bounds a load that ends after a number of proposals. */
const MAX_SECONDS = 600

/**
 * Compares proposal throughput with two Go libraries in interleaved rounds. Each cluster has three
 * processes and uses fsync and plaintext TCP.
 */
export async function* benchLibraries(progress: (what: string) => void): AsyncGenerator<Row> {
  progress('building hashicorp/raft and dragonboat')
  await using go = await buildGoProgram('go-libraries')
  await using coracle = await startTrio(process.execPath, [MEMBER, 'unencrypted'])
  await using level = await startTrio(process.execPath, [MEMBER, 'level+tcp'])
  await using hashicorp = await startTrio(go.path, ['hashicorp'])
  await using dragonboat = await startTrio(go.path, ['dragonboat'])
  await using tuned = await startTrio(go.path, ['dragonboat-tuned'])
  const trios = {
    Coracle: coracle,
    'Coracle on LevelDB': level,
    'hashicorp/raft': hashicorp,
    dragonboat,
    'dragonboat for one group': tuned,
  }
  yield* measureOneInFlight(trios)
  for (const inFlight of IN_FLIGHT) {
    const samples = await measureInTurns(trios, { inFlight, pace: 'together' })
    yield toRow(`proposals, ${figure(inFlight)} in flight`, samples)
  }
  yield toRow(
    `bursts of proposals, ${figure(BURST.inFlight)} in flight`,
    await measureBursts(trios),
  )
}

async function* measureOneInFlight(trios: Trios): AsyncGenerator<Row> {
  let done = 0
  for (const [name, count] of Object.entries(WARM_UPS)) {
    if (count > done)
      for (const trio of Object.values(trios)) await trio.rate(counted(1, count - done))
    const load = counted(1, PROPOSALS_PER_ROUND)
    const samples = await interleave(trios, ROUNDS, (trio) => trio.rate(load))
    yield toRow(`proposals, 1 in flight, ${name}`, samples)
    done = count + ROUNDS * PROPOSALS_PER_ROUND
  }
}

async function measureBursts(trios: Trios): Promise<Samples> {
  let restedRound = -1
  return await interleave(trios, ROUNDS, async (trio, round) => {
    if (round > restedRound) await sleep(BURST.idleSeconds * 1_000)
    restedRound = round
    return await trio.rate(counted(BURST.inFlight, BURST.count))
  })
}

function counted(inFlight: number, count: number): Load {
  return { inFlight, count, pace: 'together', seconds: MAX_SECONDS }
}

function toRow(what: string, samples: Samples): Row {
  const [onFiles = [], onLevel = [], ...others] = Object.values(samples)
  const [fastest = []] = others.sort((a, b) => median(b) - median(a))
  const ratios = {
    'Coracle / fastest': divideRounds(onFiles, fastest),
    'Coracle on LevelDB / fastest': divideRounds(onLevel, fastest),
  }
  return { what, unit: '/s', samples, ratios }
}
