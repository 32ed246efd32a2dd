/**
 * Compares Coracle with etcd, if it is on the PATH. Each cluster has three local members with fsync
 * enabled.
 */
import type { Bench, Row } from '../report.ts'
import { measureCleaning } from './cleaning.ts'
import { measureFailover } from './failover.ts'
import { goClient, loadGenerator } from './generator.ts'
import { measureObjects } from './objects.ts'
import { measureOutages, measureStart } from './restarts.ts'
import type { Round } from './rounds.ts'
import { measureScale } from './scale.ts'
import { CORACLE, findEtcd, type Product, startClusters } from './servers.ts'
import { measureFresh, measureMemory, measureWarm, measureWatchedPuts } from './throughput.ts'
import { measureTrial, TRIALS } from './trials.ts'

/** Throughput, latency, CPU time and restarts. */
export const benchEtcd: Bench = async function* benchEtcd(progress) {
  await using generator = await loadGenerator()
  progress(`load by ${generator.name}`)
  const products = findProducts(progress)
  yield await measureStart(products)
  progress('new clusters')
  yield* await measureFresh(products, generator)
  yield* benchObjects(progress)
  yield* measureOutages(products, generator)
  await using clusters = await startClusters(products, 3)
  yield await measureMemory(clusters.all, 'new')
  progress('warming up')
  yield* measureWarm(clusters.all, generator)
  yield await measureMemory(clusters.all, 'after load')
  if (generator.isGo) yield await measureWatchedPuts(clusters.all, generator)
}

/** Benchmarks lists, historical watches and large values. Included in {@link benchEtcd}. */
export async function* benchObjects(progress: (what: string) => void): AsyncGenerator<Row> {
  await using clusters = await startClusters(findProducts(progress), 3)
  await using generator = await loadGenerator()
  progress('50,000 values of 2 kB')
  yield* measureObjects(clusters.all, generator)
}

/** Measures downtime and failed puts when the leader is killed. Requires Go. */
export const benchFailover: Bench = (progress) => measureFailover(findProducts(progress))

/** Benchmarks watchers, leases and large data sets. */
export const benchCapacity: Bench = async function* benchCapacity(progress) {
  await using clusters = await startClusters(findProducts(progress), 3)
  for (const trial of TRIALS) {
    progress(trial.what)
    yield await measureTrial(trial, clusters.all)
  }
}

/**
 * Measures how writes, startup and adding a member scale with store size. Requires Go and 40 GB of
 * disk space.
 */
export const benchScale: Bench = async function* benchScale(progress) {
  await using generator = await goClient()
  const products = findProducts(progress)
  for (const dataSet of dataSets('1e3,1e6,1e7')) yield* measureScale(products, generator, dataSet)
}

/** Measures write performance during steady-state garbage collection. Requires Go. */
export const benchCleaning: Bench = async function* benchCleaning(progress) {
  await using generator = await goClient()
  const products = findProducts(progress)
  for (const dataSet of dataSets('1e6')) yield* measureCleaning(products, generator, dataSet)
}

function dataSets(defaultSizes: string): { keys: number; valueBytes: number }[] {
  const sizes = (process.env['CORACLE_BENCH_KEYS'] ?? defaultSizes).split(',').map(Number)
  const valueBytes = Number(process.env['CORACLE_BENCH_VALUE_BYTES'] ?? 512)
  return sizes.map((keys) => ({ keys, valueBytes }))
}

function findProducts(progress: (what: string) => void): Round<Product> {
  const etcd = findEtcd()
  progress(etcd === null ? 'etcd is not installed' : `comparing with ${etcd.name}`)
  return etcd === null ? [CORACLE] : [CORACLE, etcd]
}
