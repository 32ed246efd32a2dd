import { figure, type Row } from './report.ts'
import { median } from './statistics.ts'
import { measureInTurns, MEMBER, startTrio, type Trio } from './trio.ts'

/** Benchmarks each storage and transport by replacing one default adapter at a time. */
export async function* benchAdapters(): AsyncGenerator<Row> {
  const start = (adapters: string): Promise<Trio> => startTrio(process.execPath, [MEMBER, adapters])
  await using defaults = await start('file+tcp')
  await using level = await start('level+tcp')
  await using memory = await start('memory+tcp')
  await using grpc = await start('file+grpc')
  const names = ['file, TCP', 'LevelDB, TCP', 'memory, TCP', 'file, gRPC']
  for (const inFlight of [1, 16, 256]) {
    const load = { inFlight, pace: 'together' } as const
    const rates = (await measureInTurns([defaults, level, memory, grpc], load)).map(median)
    for (const [at, value] of rates.entries())
      yield {
        what: `${names[at]}: proposals of 256 bytes, ${inFlight} in flight`,
        value,
        unit: '/s',
        note: `${figure(value / (rates[0] ?? Number.NaN))} times the defaults`,
      }
  }
}
