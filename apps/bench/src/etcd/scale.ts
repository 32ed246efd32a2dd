/**
 * Benchmarks a single member with a large data set: an initial load, then random overwrites with
 * compaction.
 */
import { interleave, samplesOf } from '../interleave.ts'
import { figure, type Row } from '../report.ts'
import { relativeTo } from '../statistics.ts'
import type { DataSet, DataSetLoad, Generator, Measured } from './load.ts'
import { measureOutage } from './restarts.ts'
import { compare, inTurn, type Round } from './rounds.ts'
import { type Cluster, CORACLE, type Product, startCluster, startClusters } from './servers.ts'
import { type BusyTransfer, StalledTransferError, transfer, transferUnderLoad } from './transfer.ts'

export const KEY_BYTES = 27
const FEW_KEYS = 1_000
const ROUNDS = 5
const SECONDS = 10
const LOAD = { connections: 4, clients: 64 }
/** Bytes written between compactions, equal to 100,000 values of the default size. */
const BYTES_PER_COMPACTION = 51_200_000
export const FLAGS: readonly string[] = [`--quota-backend-bytes=${2 ** 35}`]
export const MAX_SECONDS = 1_800
/**
 * The largest store for which snapshot transfer is measured under load. With 5 GB on two cores, a
 * new etcd 3.7 member does not catch up within 45 minutes.
 */
const MAX_MEGABYTES_UNDER_LOAD = 1_000

type Run = (cluster: Cluster, load: Partial<DataSetLoad>) => Promise<Measured>
type Written = Measured & { readonly writtenBytes: number }

export async function* measureScale(
  products: Round<Product>,
  generator: Generator<DataSetLoad>,
  { keys, valueBytes }: Omit<DataSet, 'compactEvery'>,
): AsyncGenerator<Row> {
  await using clusters = await startClusters(products, 1, FLAGS)
  const { all } = clusters
  const run = runnerOf(generator, { keys, valueBytes })
  const size = `${figure(keys)} keys`
  const row = <Result>(
    [what, unit]: readonly [string, string],
    rounds: readonly Round<Result>[],
    valueOf: (result: Result) => number,
  ): Row => ({ what: `${what}, ${size}`, unit, ...compare(rounds, valueOf) })

  await inTurn(all, 1, (cluster) => run(cluster, { operation: 'fill', seconds: MAX_SECONDS }))
  const puts = await inTurn(all, ROUNDS, (cluster) => overwrite(cluster, run))
  yield row(['put', '/s'], puts, ({ calls, seconds }) => calls / seconds)
  yield row(['p99.9 of a put', 'ms'], puts, ({ p999Ms }) => p999Ms)
  yield row(['slowest put of a round', 'ms'], puts, ({ maxMs }) => maxMs)
  const written = writtenPerByte(puts, KEY_BYTES + valueBytes)
  yield { what: `written for each byte put, ${size}`, unit: 'bytes', ...written }
  if (keys > FEW_KEYS) yield await compareWithFewKeys(all[0], run, keys)
  const memory = await inTurn(all, 1, (cluster) => cluster.memory())
  yield row(['memory', 'MiB'], memory, ([bytes = 0]) => bytes / 2 ** 20)
  yield await measureOutage(all, size, 1)

  const megabytes = (keys * (KEY_BYTES + valueBytes)) / 1e6
  // Skip small stores, where process startup dominates the transfer time.
  if (megabytes >= 100) {
    const idle = await inTurn(all, 1, (cluster) => transfer(cluster, megabytes))
    yield row(['transfer to a new member', 'MB/s'], idle, (seconds) => megabytes / seconds)
  }
  if (megabytes >= 100 && megabytes <= MAX_MEGABYTES_UNDER_LOAD) {
    const { round, note = '' } = await compareUnderLoad(all, run, megabytes)
    const speed = ({ seconds }: BusyTransfer): number => megabytes / seconds
    yield { ...row(['transfer under full load', 'MB/s'], [round], speed), note }
    yield row(['rate of puts during the transfer', '%'], [round], ({ share }) => 100 * share)
  }
  yield row(['graceful shutdown', 's'], await inTurn(all, 1, stop), (seconds) => seconds)
}

/** Returns a workload runner. The default workload is one round of puts to random keys. */
export function runnerOf(
  generator: Generator<DataSetLoad>,
  { keys, valueBytes }: Omit<DataSet, 'compactEvery'>,
): Run {
  const dataSet = { keys, valueBytes, compactEvery: Math.ceil(BYTES_PER_COMPACTION / valueBytes) }
  return ({ addresses }, load) =>
    generator.run({ ...LOAD, ...dataSet, addresses, operation: 'put', seconds: SECONDS, ...load })
}

/**
 * Computes write amplification over all rounds combined. Per-round values would be misleading,
 * because a large store may write only one checkpoint in the whole run.
 */
export function writtenPerByte(
  rounds: readonly Round<Written>[],
  pairBytes: number,
): ReturnType<typeof compare> {
  const perByte = (server: 0 | 1): number => {
    const sum = (field: 'calls' | 'writtenBytes'): number =>
      rounds.reduce((total, round) => total + (round[server]?.[field] ?? 0), 0)
    return sum('writtenBytes') / sum('calls') / pairBytes
  }
  const hasEtcd = rounds[0]?.[1] !== undefined
  return compare([hasEtcd ? [perByte(0), perByte(1)] : [perByte(0)]], (bytes) => bytes)
}

/**
 * Compares put throughput on a large and a small store. The runs alternate, because background load
 * would otherwise hide the difference.
 */
async function compareWithFewKeys(large: Cluster, run: Run, keys: number): Promise<Row> {
  await using small = await startCluster(CORACLE, 1, FLAGS)
  const loads = {
    large: { addresses: large.addresses, keys, seconds: 2 },
    small: { addresses: small.addresses, keys: FEW_KEYS, seconds: 2 },
  }
  // The first two rounds are the warm-up.
  await interleave(loads, 2, (load) => run(large, load))
  const results = await interleave(loads, 11, (load) => run(large, load))
  const rates = samplesOf(results, ({ calls, seconds }) => calls / seconds)
  const what = `put, ${figure(keys)} keys relative to ${figure(FEW_KEYS)}`
  return { what, unit: '/s', ...relativeTo('small', rates) }
}

/**
 * Measures snapshot transfer under load. On a slow machine, etcd's new member may not catch up. This
 * is reported in a note, so that the other results are kept.
 */
async function compareUnderLoad(
  [ours, theirs]: Round<Cluster>,
  run: Run,
  megabytes: number,
): Promise<{ round: Round<BusyTransfer>; note?: string }> {
  const measure = (cluster: Cluster) =>
    transferUnderLoad(cluster, megabytes, (seconds) => run(cluster, { seconds }))
  const own = await measure(ours)
  if (theirs === undefined) return { round: [own] }
  try {
    return { round: [own, await measure(theirs)] }
  } catch (error) {
    if (!(error instanceof StalledTransferError)) throw error
    return { round: [own], note: error.message.trim() }
  }
}

export async function overwrite(
  cluster: Cluster,
  run: Run,
  load: Partial<DataSetLoad> = {},
): Promise<Written> {
  const [before = 0] = await cluster.writtenBytes()
  const measured = await run(cluster, load)
  const [after = 0] = await cluster.writtenBytes()
  return { ...measured, writtenBytes: after - before }
}

async function stop(cluster: Cluster): Promise<number> {
  const began = performance.now()
  await cluster.restart('SIGTERM')
  return (performance.now() - began) / 1_000
}
