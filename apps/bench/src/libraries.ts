import { buildGoProgram } from './go-program.ts'
import { figure, type Row } from './report.ts'
import { median, middleRound } from './statistics.ts'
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
  const names = ['hashicorp/raft', 'dragonboat', 'dragonboat for one group']
  for (const inFlight of IN_FLIGHT) {
    const load = { inFlight, pace: 'together' } as const
    const [ours = [], ...peers] = await measureInTurns(
      [coracle, hashicorp, dragonboat, tuned],
      load,
    )
    const medians = peers.map(median)
    const best = peers[medians.indexOf(Math.max(...medians))] ?? []
    const { value, place } = middleRound(ours, (rate, at) => [rate, best[at] ?? Number.NaN])
    const theirs = peers.map((peer) => peer[place] ?? Number.NaN)
    const ratio = value / Math.max(...theirs)
    const rates = theirs.map((rate, at) => `${names[at]} ${figure(rate)} /s`)
    yield {
      what: `proposals of 256 bytes, ${inFlight} in flight`,
      value,
      unit: '/s',
      note: `${figure(ratio)} times the best of ${rates.join(', ')}`,
    }
  }
}
