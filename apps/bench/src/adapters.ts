import type { Row } from './report.ts'
import { relativeTo } from './statistics.ts'
import { measureInTurns, MEMBER, startTrio, type Trio } from './trio.ts'

/** Benchmarks each storage and transport by replacing one default adapter at a time. */
export async function* benchAdapters(): AsyncGenerator<Row> {
  const start = (adapters: string): Promise<Trio> => startTrio(process.execPath, [MEMBER, adapters])
  await using defaults = await start('file+tcp')
  await using level = await start('level+tcp')
  await using memory = await start('memory+tcp')
  await using grpc = await start('file+grpc')
  const trios = { defaults, LevelDB: level, memory, gRPC: grpc }
  for (const inFlight of [1, 16, 256]) {
    const rates = await measureInTurns(trios, { inFlight, pace: 'together' })
    yield { what: `proposals, ${inFlight} in flight`, unit: '/s', ...relativeTo('defaults', rates) }
  }
}
