/** One member with many keys: they are written once, then overwritten at random and compacted. */
import { setTimeout } from 'node:timers/promises'
import { figure, type Row } from '../report.ts'
import { statusOf } from './leader.ts'
import type { DataSetLoad, Generator, Measured } from './load.ts'
import { measureOutage } from './restarts.ts'
import { compare, inTurn, type Round } from './rounds.ts'
import { type Cluster, CORACLE, type Product, startCluster, startClusters } from './servers.ts'

const KEY_BYTES = 27
const VALUE_BYTES = 512
const FEW_KEYS = 1_000
const ROUNDS = 3
const SECONDS = 10
const LOAD = { connections: 4, clients: 64, valueBytes: VALUE_BYTES, compactEvery: 100_000 }
const FLAGS = [`--quota-backend-bytes=${2 ** 35}`]
const MAX_SECONDS = 1_800

type Run = (cluster: Cluster, operation: 'fill' | 'put', seconds: number) => Promise<Measured>

export async function* measureScale(
  products: Round<Product>,
  generator: Generator<DataSetLoad>,
  keys: number,
): AsyncGenerator<Row> {
  await using clusters = await startClusters(products, 1, FLAGS)
  const { all } = clusters
  const run: Run = ({ addresses }, operation, seconds) =>
    generator.run({ ...LOAD, keys, addresses, operation, seconds })
  const size = `${figure(keys)} keys`
  const row = <Result>(
    [what, unit]: readonly [string, string],
    rounds: readonly Round<Result>[],
    valueOf: (result: Result) => number,
  ): Row => ({ what: `${what}, ${size}`, unit, ...compare(rounds, valueOf) })

  await inTurn(all, 1, (cluster) => run(cluster, 'fill', MAX_SECONDS))
  const puts = await inTurn(all, ROUNDS, (cluster) => overwrite(cluster, run))
  yield row(['put', '/s'], puts, ({ calls, seconds }) => calls / seconds)
  yield row(['p99.9 of a put', 'ms'], puts, ({ p999Ms }) => p999Ms)
  yield row(['slowest put of a round', 'ms'], puts, ({ maxMs }) => maxMs)
  yield row(['written for each byte put', 'bytes'], puts, ({ amplification }) => amplification)
  if (keys > FEW_KEYS) yield await compareWithFewKeys(all[0], generator, keys)
  const memory = await inTurn(all, 1, (cluster) => cluster.memory())
  yield row(['memory', 'MiB'], memory, ([bytes = 0]) => bytes / 2 ** 20)
  yield await measureOutage(all, size, 1)

  const megabytes = (keys * (KEY_BYTES + VALUE_BYTES)) / 1e6
  // A small store is there before the new member has started.
  if (megabytes >= 100) {
    const idle = await inTurn(all, 1, (cluster) => join(cluster, null))
    yield row(['transfer to a new member', 'MB/s'], idle, ({ seconds }) => megabytes / seconds)
    const joins = await inTurn(all, 1, (cluster) => join(cluster, run))
    yield row(['transfer under full load', 'MB/s'], joins, ({ seconds }) => megabytes / seconds)
    yield row(['put during the transfer', '/s'], joins, ({ calls, seconds }) => calls / seconds)
  }
  yield row(['graceful shutdown', 's'], await inTurn(all, 1, stop), (seconds) => seconds)
}

/** In turn, because the speed of a shared machine changes more within minutes than by the size. */
async function compareWithFewKeys(
  large: Cluster,
  generator: Generator<DataSetLoad>,
  keys: number,
): Promise<Row> {
  await using small = await startCluster(CORACLE, 1, FLAGS)
  const loads = [
    { addresses: large.addresses, keys },
    { addresses: small.addresses, keys: FEW_KEYS },
  ] as const
  const rounds = await inTurn(loads, 7, (load) =>
    generator.run({ ...LOAD, ...load, operation: 'put', seconds: 2 }),
  )
  // The first rounds warm the new member up.
  const { ratio = 0 } = compare(rounds.slice(2), ({ calls, seconds }) => calls / seconds)
  return {
    what: `put, ${figure(keys)} keys relative to ${figure(FEW_KEYS)}`,
    unit: '%',
    value: 100 * ratio,
  }
}

async function overwrite(
  cluster: Cluster,
  run: Run,
): Promise<Measured & { readonly amplification: number }> {
  const [before = 0] = await cluster.writtenBytes()
  const measured = await run(cluster, 'put', SECONDS)
  const [after = 0] = await cluster.writtenBytes()
  const putBytes = measured.calls * (KEY_BYTES + VALUE_BYTES)
  return { ...measured, amplification: (after - before) / putBytes }
}

/** Waits, or lets clients write, until a new member has the revision that the leader had when it was added. */
async function join(
  cluster: Cluster,
  run: Run | null,
): Promise<Pick<Measured, 'calls' | 'seconds'>> {
  // etcd accepts connections before it responds.
  const revisionOf = async (address: string): Promise<bigint> =>
    (await Promise.race([statusOf(address), setTimeout(100, null)]))?.revision ?? 0n
  const wanted = (await statusOf(cluster.leader))?.revision ?? 0n
  await using learner = await cluster.join()
  const began = performance.now()
  for (let calls = 0; ;) {
    if (run === null) await setTimeout(100)
    else calls += (await run(cluster, 'put', 1)).calls
    const seconds = (performance.now() - began) / 1_000
    if ((await revisionOf(learner.address)) >= wanted) return { calls, seconds }
    if (seconds > MAX_SECONDS) throw new Error('the new member did not catch up')
  }
}

async function stop(cluster: Cluster): Promise<number> {
  const began = performance.now()
  await cluster.restart('SIGTERM')
  return (performance.now() - began) / 1_000
}
