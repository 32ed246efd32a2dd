/** Measures startup and crash recovery time. */
import { connect as connectTo } from 'node:net'
import { roundCount } from '../interleave.ts'
import { figure, type Row } from '../report.ts'
import type { Generator } from './load.ts'
import { putRequest } from './requests.ts'
import { compare, inTurn, type Round } from './rounds.ts'
import { type Cluster, type Product, startClusters } from './servers.ts'
import { call, connect } from './streams.ts'

const ROUNDS = roundCount(5)
const RETRY_MS = 5
const LOADED_PUTS = 250_000

/**
 * Measures CPU time from startup until the first successful write. An open port is not a comparable
 * end point, because a server can listen before it initializes its store.
 */
export async function measureStart(products: Round<Product>): Promise<Row> {
  await using clusters = await startClusters(products, 1)
  const rounds = await inTurn(clusters.all, ROUNDS, async (cluster) => {
    await cluster.restart('SIGTERM')
    await retry(() => accepts(cluster.leader))
    await retry(() => writes(cluster.leader))
    const [cpuMs = 0] = await cluster.preciseCpuMs()
    return cpuMs
  })
  return {
    what: 'startup CPU time',
    unit: 'ms',
    ...compare(rounds, (ms) => ms),
  }
}

/**
 * Kills and restarts all members, and measures the time to the first successful write. `data`
 * describes the data set in the report.
 */
export async function measureOutage(
  clusters: Round<Cluster>,
  data: string,
  count: number = ROUNDS,
): Promise<Row> {
  const rounds = await inTurn(clusters, count, async (cluster) => {
    await cluster.restart('SIGKILL')
    const began = performance.now()
    await retry(() => writes(cluster.leader))
    return (performance.now() - began) / 1_000
  })
  return {
    what: `downtime after killing all members, ${data}`,
    unit: 's',
    ...compare(rounds, (seconds) => seconds),
  }
}

/** Loads a fixed number of puts, because a fixed time would give the faster server more data. */
export async function* measureOutages(
  products: Round<Product>,
  generator: Generator,
): AsyncGenerator<Row> {
  await using clusters = await startClusters(products, 3)
  yield await measureOutage(clusters.all, 'small store')
  const load = { connections: 10, clients: 1_000, seconds: 600, calls: LOADED_PUTS }
  await inTurn(clusters.all, 1, async ({ addresses }) => {
    for (const address of addresses) await retry(() => writes(address))
    await generator.run({ ...load, operation: 'put', addresses })
  })
  yield await measureOutage(clusters.all, `after ${figure(LOADED_PUTS)} puts`)
}

async function retry(attempt: () => Promise<boolean>): Promise<void> {
  while (!(await attempt())) await new Promise((resolve) => setTimeout(resolve, RETRY_MS))
}

function accepts(address: string): Promise<boolean> {
  const { hostname, port } = new URL(`http://${address}`)
  return new Promise((resolve) => {
    const socket = connectTo(Number(port), hostname)
    socket.once('connect', () => resolve(true)).once('error', () => resolve(false))
    socket.once('connect', () => socket.destroy())
  })
}

/** Puts a small key and returns whether the write succeeded. */
export async function writes(address: string): Promise<boolean> {
  const client = connect(address)
  try {
    await call(client, '/etcdserverpb.KV/Put', putRequest('back'))
    return true
  } catch {
    return false
  } finally {
    client.close()
  }
}
