/**
 * Benchmarks a member in steady state, where garbage collection reclaims space as fast as writes
 * consume it.
 */
import { figure, type Row } from '../report.ts'
import type { DataSet, DataSetLoad, Generator } from './load.ts'
import { compare, inTurn, type Round } from './rounds.ts'
import { FLAGS, KEY_BYTES, MAX_SECONDS, overwrite, runnerOf, writtenPerByte } from './scale.ts'
import { type Cluster, type Product, startClusters } from './servers.ts'

/**
 * Number of times to overwrite the data set before measuring. After the first pass, half of the
 * stored data is obsolete and garbage collection starts.
 */
const AGEING_PASSES = 2
const MEASURED_PASSES = 2
const ROUNDS = 5

export async function* measureCleaning(
  products: Round<Product>,
  generator: Generator<DataSetLoad>,
  dataSet: Omit<DataSet, 'compactEvery'>,
): AsyncGenerator<Row> {
  await using clusters = await startClusters(products, 1, FLAGS)
  const { all } = clusters
  const run = runnerOf(generator, dataSet)
  const pairBytes = KEY_BYTES + dataSet.valueBytes
  const liveBytes = dataSet.keys * pairBytes
  const what = (name: string): string => `${name}, ${figure(dataSet.keys)} keys, steady state`
  const churn = { operation: 'churn', clients: 4, seconds: MAX_SECONDS } as const
  const pass = async (cluster: Cluster) => ({
    ...(await overwrite(cluster, run, churn)),
    calls: dataSet.keys,
    diskBytes: await cluster.diskBytes(),
  })

  await inTurn(all, 1, (cluster) => run(cluster, { operation: 'fill', seconds: MAX_SECONDS }))
  await inTurn(all, AGEING_PASSES, pass)
  const passes = await inTurn(all, MEASURED_PASSES, pass)
  const puts = await inTurn(all, ROUNDS, (cluster) => run(cluster, {}))
  const rate = ({ calls, seconds }: { calls: number; seconds: number }): number => calls / seconds
  yield { what: what('put'), unit: '/s', ...compare(puts, rate) }
  yield { what: what('p99.9 of a put'), unit: 'ms', ...compare(puts, ({ p999Ms }) => p999Ms) }
  yield { what: what('puts in transactions of 100'), unit: '/s', ...compare(passes, rate) }
  yield {
    what: what('written for each byte put'),
    unit: 'bytes',
    ...writtenPerByte(passes, pairBytes),
  }
  yield {
    what: what('on disk for each live byte, with the log'),
    unit: 'bytes',
    ...compare(passes, ({ diskBytes }) => diskBytes / liveBytes),
  }
}
