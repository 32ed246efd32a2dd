import { buildGoProgram } from './go-program.ts'
import { figure, type Row } from './report.ts'
import { divideRounds, median } from './statistics.ts'
import { measureInTurns, MEMBER, startTrio } from './trio.ts'

const IN_FLIGHT = [1, 16, 256, 4_096]

/**
 * Compares proposal throughput with two Go libraries in interleaved rounds. Each cluster has three
 * processes and uses fsync and plaintext TCP.
 */
export async function* benchLibraries(progress: (what: string) => void): AsyncGenerator<Row> {
  progress('building hashicorp/raft and dragonboat')
  await using go = await buildGoProgram('go-libraries')
  await using coracle = await startTrio(process.execPath, [MEMBER, 'unencrypted'])
  await using hashicorp = await startTrio(go.path, ['hashicorp'])
  await using dragonboat = await startTrio(go.path, ['dragonboat'])
  await using tuned = await startTrio(go.path, ['dragonboat-tuned'])
  const trios = {
    Coracle: coracle,
    'hashicorp/raft': hashicorp,
    dragonboat,
    'dragonboat for one group': tuned,
  }
  for (const inFlight of IN_FLIGHT) {
    const samples = await measureInTurns(trios, { inFlight, pace: 'together' })
    const [ours = [], ...others] = Object.values(samples)
    const [fastest = []] = others.sort((a, b) => median(b) - median(a))
    const ratios = { 'Coracle / fastest': divideRounds(ours, fastest) }
    yield { what: `proposals, ${figure(inFlight)} in flight`, unit: '/s', samples, ratios }
  }
}
