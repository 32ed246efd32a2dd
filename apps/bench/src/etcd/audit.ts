/**
 * Measures the CPU overhead of audit logging per put. Uses a single member, which logs every
 * request.
 */
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { interleave, roundCount, samplesOf } from '../interleave.ts'
import type { Bench } from '../report.ts'
import { median, relativeTo, type Samples } from '../statistics.ts'
import { loadGenerator } from './generator.ts'
import type { Generator } from './load.ts'
import { type Cluster, CORACLE, startCluster } from './servers.ts'

/** Each repetition starts new processes, so that one unusually slow process cannot skew them all. */
const REPETITIONS = roundCount(5)
const ROUNDS_PER_REPETITION = 4
const SECONDS = 0.5
const WARM_UP_SECONDS = 2.5
const CLIENTS = [100, 1]

export const benchAudit: Bench = async function* benchAudit() {
  await using generator = await loadGenerator()
  const repetitions: Samples[][] = []
  while (repetitions.length < REPETITIONS) repetitions.push(await measurePair(generator))
  for (const [at, clients] of CLIENTS.entries()) {
    const roundsOf = (name: string) => repetitions.map((loads) => loads[at]?.[name] ?? [])
    const micros = samplesOf(
      { 'audit log': roundsOf('audited'), default: roundsOf('plain') },
      median,
    )
    yield {
      what: `CPU time per put, ${clients} in flight`,
      unit: 'µs',
      ...relativeTo('default', micros),
    }
  }
}

/** Returns the CPU time per put in microseconds, for each number of clients. */
async function measurePair(generator: Generator): Promise<Samples[]> {
  const flag = `--audit-log-path=${join(tmpdir(), 'audit.log')}`
  await using audited = await startCluster(CORACLE, 1, [flag])
  await using plain = await startCluster(CORACLE, 1)
  const results: Samples[] = []
  for (const clients of CLIENTS) {
    const load = { operation: 'put', clients, connections: Math.ceil(clients / 10) } as const
    const measure = (seconds: number) => async (cluster: Cluster) => {
      const [before = 0] = await cluster.preciseCpuMs()
      const { calls } = await generator.run({ ...load, seconds, addresses: cluster.addresses })
      const [after = 0] = await cluster.preciseCpuMs()
      return ((after - before) * 1_000) / calls
    }
    await interleave({ audited, plain }, 1, measure(WARM_UP_SECONDS))
    results.push(await interleave({ audited, plain }, ROUNDS_PER_REPETITION, measure(SECONDS)))
  }
  return results
}
