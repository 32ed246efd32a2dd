/** Compares each Coracle transport with etcd over simulated WAN links. */
import { leadFirst } from '../etcd/leader.ts'
import { CORACLE, findEtcd } from '../etcd/servers.ts'
import { interleave, roundCount, samplesOf } from '../interleave.ts'
import type { Bench, Row } from '../report.ts'
import { type Network, startWanCluster } from './cluster.ts'
import { measureLoad } from './load.ts'

/** One benchmark per network, such as `wan:80ms:20mbit`. */
export const WAN_BENCHES: Readonly<Record<string, Bench>> = Object.fromEntries(
  [20, 80, 200].flatMap((roundTripMs) =>
    [20, 100].map((mbitPerSecond) => [
      `wan:${roundTripMs}ms:${mbitPerSecond}mbit`,
      () => benchNetwork({ roundTripMs, mbitPerSecond }),
    ]),
  ),
)

const ROUNDS = roundCount(3)
const METRICS = [
  ['writtenMbitPerSecond', 'write throughput', 'Mbit/s'],
  ['leaderReadMs', 'median read at the leader', 'ms'],
  ['followerReadMs', 'median read at a follower', 'ms'],
  ['elections', 'elections', ''],
  ['failedReads', 'failed reads', ''],
  ['failedWrites', 'failed writes', ''],
] as const

async function* benchNetwork(network: Network): AsyncGenerator<Row> {
  const installed = findEtcd()
  await using tcp = await startWanCluster(CORACLE)
  await using grpc = await startWanCluster({
    ...CORACLE,
    command: [...CORACLE.command, '--peer-transport=grpc'],
  })
  await using etcd = installed && (await startWanCluster(installed))
  const clusters = { 'Coracle with TCP': tcp, 'Coracle with gRPC': grpc, ...(etcd && { etcd }) }
  const results = await interleave(clusters, ROUNDS, async (cluster) => {
    await leadFirst(cluster.addresses)
    return await measureLoad(cluster, network)
  })
  const what = `${network.roundTripMs} ms, ${network.mbitPerSecond} Mbit/s`
  for (const [field, section, unit] of METRICS)
    yield { section, what, unit, samples: samplesOf(results, (result) => result[field]) }
}
