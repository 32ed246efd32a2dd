/** Measures the impact of a leader crash on clients. */
import { setTimeout as sleep } from 'node:timers/promises'
import { buildGoProgram } from '../go-program.ts'
import { roundCount } from '../interleave.ts'
import type { Row } from '../report.ts'
import { leadFirst } from './leader.ts'
import { compare, inTurn, type Round } from './rounds.ts'
import { type Cluster, type Product, startClusters } from './servers.ts'
import { type Outage, putAtFollowers, putByGoClient, type StartPuts } from './steady-puts.ts'

const ROUNDS = roundCount(9)

export async function* measureFailover(products: Round<Product>): AsyncGenerator<Row> {
  await using program = await buildGoProgram('go-client/steady')
  await using clusters = await startClusters(products, 3)
  const loads = {
    'clients of the followers': putAtFollowers,
    'Go client with all endpoints': putByGoClient(program),
  }
  for (const [clients, startPuts] of Object.entries(loads)) {
    const rounds = await inTurn(clusters.all, ROUNDS, (cluster) => killLeader(cluster, startPuts))
    yield {
      what: `failover pause, ${clients}`,
      unit: 'ms',
      ...compare(rounds, ({ pauseMs }) => pauseMs),
    }
    // A count can be zero, so it has no ratio.
    const { samples } = compare(rounds, ({ failed }) => failed)
    yield { what: `failed puts, ${clients}`, unit: '', samples }
  }
}

async function killLeader(cluster: Cluster, startPuts: StartPuts): Promise<Outage> {
  await leadFirst(cluster.addresses)
  const endPuts = await startPuts(cluster.addresses)
  await sleep(500)
  const restart = await cluster.killLeader()
  await sleep(3_000)
  const outage = await endPuts()
  restart()
  return outage
}
