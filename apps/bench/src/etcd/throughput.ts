/** Closed-loop throughput benchmarks for puts, reads and transactions. */
import { roundCount } from '../interleave.ts'
import type { Row } from '../report.ts'
import { leadFirst } from './leader.ts'
import type { DataSetLoad, Generator, Load, Measured } from './load.ts'
import { compare, formatMedians, inTurn, type Round } from './rounds.ts'
import { type Cluster, type Product, startCluster } from './servers.ts'

const SECONDS = 2
const ROUNDS = roundCount(5)
/** Allow for JIT warm-up, so that results reflect a long-running server. */
const WARM_UP_SECONDS = 10

interface LoadKind extends Omit<Load, 'addresses' | 'seconds'> {
  readonly what: string
  /** Which member receives the requests. Default: all members. */
  readonly to?: 'follower' | 'leader'
}

const PUTS: readonly LoadKind[] = [
  { what: 'put, 1 client', operation: 'put', connections: 1, clients: 1, to: 'leader' },
  { what: 'put, 100 clients', operation: 'put', connections: 10, clients: 100 },
  { what: 'put, 1,000 clients', operation: 'put', connections: 100, clients: 1_000 },
]

const ALL: readonly LoadKind[] = [
  ...PUTS,
  {
    what: 'put, 1 client at a follower',
    operation: 'put',
    connections: 1,
    clients: 1,
    to: 'follower',
  },
  {
    what: 'linearizable get, 1 client',
    operation: 'get',
    connections: 1,
    clients: 1,
    to: 'leader',
  },
  {
    what: 'linearizable get, 1 client at a follower',
    operation: 'get',
    connections: 1,
    clients: 1,
    to: 'follower',
  },
  { what: 'linearizable get, 100 clients', operation: 'get', connections: 10, clients: 100 },
  { what: 'linearizable get, 1,000 clients', operation: 'get', connections: 100, clients: 1_000 },
  {
    what: 'comparison, put and get in a transaction, 100 clients',
    operation: 'txn',
    connections: 10,
    clients: 100,
  },
]

interface Result extends Measured {
  /** The CPU time of all members. */
  readonly membersCpuMs: number
  readonly leaderCpuMs: number
}

/** Measures throughput immediately after a cold start. */
export async function measureFresh(
  products: Round<Product>,
  generator: Generator,
): Promise<readonly Row[]> {
  const rounds = await inTurn(products, roundCount(3), async (product) => {
    await using cluster = await startCluster(product, 3)
    const results: Result[] = []
    for (const kind of PUTS) results.push(await run(kind, cluster, generator))
    return results
  })
  return PUTS.map((kind, i) => {
    const own = rounds.map(([ours, etcd]) => [ours[i], etcd?.[i]] as Round<Result>)
    return rowOf(`${kind.what}, during warm-up`, own)
  })
}

/** Measures throughput after warm-up. */
export async function* measureWarm(
  clusters: Round<Cluster>,
  generator: Generator,
): AsyncGenerator<Row> {
  const [, warmUp] = PUTS as [LoadKind, LoadKind]
  for (const cluster of clusters) if (cluster !== undefined) await leadFirst(cluster.addresses)
  for (const cluster of clusters)
    if (cluster !== undefined) await run(warmUp, cluster, generator, WARM_UP_SECONDS)
  for (const kind of ALL) {
    const rounds = await inTurn(clusters, ROUNDS, (cluster) => run(kind, cluster, generator))
    yield rowOf(kind.what, rounds)
  }
}

/** Measures a single client that waits for the watch event of each put. */
export async function measureWatchedPuts(
  clusters: Round<Cluster>,
  generator: Generator<DataSetLoad>,
): Promise<Row> {
  const load = { operation: 'watch', connections: 1, clients: 1, seconds: SECONDS } as const
  const dataSet = { keys: 10_000, valueBytes: 256, compactEvery: 0 }
  const rounds = await inTurn(clusters, ROUNDS + 1, ({ leader }) =>
    generator.run({ ...load, ...dataSet, addresses: [leader] }),
  )
  const rates = compare(rounds.slice(1), ({ calls, seconds }) => calls / seconds)
  return { what: 'put until watched, 1 client', unit: '/s', ...rates }
}

/** Measures mean resident memory per member. `when` names the benchmark phase in the report. */
export async function measureMemory(clusters: Round<Cluster>, when: string): Promise<Row> {
  const memory = await inTurn(clusters, 1, (cluster) => cluster.memory())
  const what = `memory of a member, ${when}`
  return { what, unit: 'MiB', ...compare(memory, (sizes) => mean(sizes) / 2 ** 20) }
}

async function run(
  { to, operation, connections, clients }: LoadKind,
  cluster: Cluster,
  generator: Generator,
  seconds: number = SECONDS,
): Promise<Result> {
  const { addresses } = cluster
  const chosen = { leader: addresses.slice(0, 1), follower: addresses.slice(1, 2) }
  const before = await cluster.cpuMs()
  const measured = await generator.run({
    operation,
    connections,
    clients,
    seconds,
    addresses: to === undefined ? addresses : chosen[to],
  })
  const used = (await cluster.cpuMs()).map((cpuMs, at) => cpuMs - (before[at] ?? 0))
  return { ...measured, membersCpuMs: sum(used), leaderCpuMs: used[0] ?? 0 }
}

function rowOf(what: string, rounds: readonly Round<Result>[]): Row {
  const pair = (valueOf: (result: Result) => number, unit: string): string =>
    `${formatMedians(compare(rounds, valueOf))} ${unit}`
  const notes = [
    `p50 ${pair(({ p50Ms }) => p50Ms, 'ms')}`,
    `CPU of the members ${pair(({ membersCpuMs, calls }) => (membersCpuMs * 1_000) / calls, 'µs')}`,
    `of the leader alone ${pair(({ leaderCpuMs, calls }) => (leaderCpuMs * 1_000) / calls, 'µs')}`,
    `of the client ${pair(({ cpuMs, calls }) => (cpuMs * 1_000) / calls, 'µs')}`,
  ]
  const rates = compare(rounds, ({ calls, seconds }) => calls / seconds)
  return { what, unit: '/s', ...rates, note: notes.join(', ') }
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0)
}

function mean(values: readonly number[]): number {
  return sum(values) / values.length
}
