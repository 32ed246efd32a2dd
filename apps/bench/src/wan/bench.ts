/** Compares each Coracle transport with etcd over simulated WAN links. */
import { CORACLE, findEtcd, type Product } from '../etcd/servers.ts'
import { type Bench, figure, type Row } from '../report.ts'
import { type Network, startWanCluster } from './cluster.ts'
import { measureLoad, type WanResult } from './load.ts'

/** One benchmark per network, such as `wan:80ms:20mbit`. */
export const WAN_BENCHES: Readonly<Record<string, Bench>> = Object.fromEntries(
  [20, 80, 200].flatMap((roundTripMs) =>
    [20, 100].map((mbitPerSecond) => [
      `wan:${roundTripMs}ms:${mbitPerSecond}mbit`,
      () => benchNetwork({ roundTripMs, mbitPerSecond }),
    ]),
  ),
)

const FIGURES = [
  ['writtenMbitPerSecond', 'writes', 'Mbit/s'],
  ['leaderReadMs', 'read at the leader', 'ms'],
  ['followerReadMs', 'read at a follower', 'ms'],
] as const

async function* benchNetwork(network: Network): AsyncGenerator<Row> {
  const measure = async ({ name, command }: Product, ...flags: string[]): Promise<WanResult> => {
    await using cluster = await startWanCluster({ name, command: [...command, ...flags] })
    return await measureLoad(cluster, network)
  }
  const installed = findEtcd()
  const tcp = await measure(CORACLE)
  const etcd = installed && (await measure(installed))
  const grpc = await measure(CORACLE, '--peer-transport=grpc')
  const label = `${network.roundTripMs} ms, ${network.mbitPerSecond} Mbit/s`
  for (const [key, what, unit] of FIGURES)
    yield {
      what: `${label}: ${what}`,
      value: tcp[key],
      unit,
      ...(etcd && { etcd: etcd[key], ratio: tcp[key] / etcd[key] }),
      note: `gRPC ${figure(grpc[key])} ${unit}, ${(grpc[key] / tcp[key]).toFixed(2)} of TCP`,
    }
  yield {
    what: `${label}: elections + failed reads + failed writes`,
    value: tcp.elections + tcp.failedReads + tcp.failedWrites,
    unit: '',
    note: Object.entries({ TCP: tcp, gRPC: grpc, ...(etcd && { etcd }) })
      .map(([name, of]) => `${name} ${of.elections} + ${of.failedReads} + ${of.failedWrites}`)
      .join(', '),
  }
}
