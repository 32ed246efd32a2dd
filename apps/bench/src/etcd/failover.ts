/** What the clients of the other members notice when the leader is killed. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Row } from '../report.ts'
import { leadFirst } from './leader.ts'
import { putRequest } from './requests.ts'
import { compare, inTurn, type Round } from './rounds.ts'
import { type Cluster, type Product, startClusters } from './servers.ts'
import { call, connect } from './streams.ts'

const ROUNDS = 9
const PUT_EVERY_MS = 5

interface Outage {
  /** The longest time between two acknowledgements. */
  readonly pauseMs: number
  readonly failed: number
}

export async function measureFailover(products: Round<Product>): Promise<readonly Row[]> {
  await using clusters = await startClusters(products, 3)
  const rounds = await inTurn(clusters.all, ROUNDS, killLeaderUnderLoad)
  const what = 'SIGKILL of the leader'
  return [
    { what: `${what}: pause`, unit: 'ms', ...compare(rounds, ({ pauseMs }) => pauseMs) },
    { what: `${what}: failed puts per kill`, unit: '', ...compare(rounds, ({ failed }) => failed) },
  ]
}

/** The puts go to the followers in turn, and are not retried. */
async function killLeaderUnderLoad(cluster: Cluster): Promise<Outage> {
  await leadFirst(cluster.addresses)
  const clients = cluster.addresses.slice(1).map(connect)
  const puts: Promise<unknown>[] = []
  let failed = 0
  let pauseMs = 0
  let answeredAt = Number.POSITIVE_INFINITY
  const answered = (): void => {
    pauseMs = Math.max(pauseMs, performance.now() - answeredAt)
    answeredAt = performance.now()
  }
  const load = setInterval(() => {
    const client = clients[puts.length % clients.length] as (typeof clients)[number]
    const put = call(client, '/etcdserverpb.KV/Put', putRequest('failover'))
    puts.push(put.then(answered, () => (failed += 1)))
  }, PUT_EVERY_MS)
  await sleep(500)
  const restart = await cluster.killLeader()
  await sleep(3_000)
  clearInterval(load)
  await Promise.all(puts)
  for (const client of clients) client.close()
  restart()
  return { pauseMs, failed }
}
