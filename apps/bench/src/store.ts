/**
 * Compares the README's stack with etcd, also with gRPC in place of TCP, and with storage-file in
 * place of LevelDB. The store is called directly in the leader's process, whereas etcd is called
 * over a socket, with its Go client.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { goClient } from './etcd/generator.ts'
import { findEtcd, startCluster } from './etcd/servers.ts'
import { interleave, roundCount } from './interleave.ts'
import { type Load, MEMBER, startTrio, type Trio } from './trio.ts'
import { figure, type Row } from './report.ts'
import { dataSetOf } from './store-data.ts'
import { relativeTo, type Samples } from './statistics.ts'

/** Long enough to include snapshots and compactions. */
const SECONDS = 3
/** Keeps a system's background writes out of the next system's turn. */
const PAUSE_MS = 1_500

const LOADS = [
  { inFlight: 1, valueBytes: 100 },
  { inFlight: 64, valueBytes: 100 },
  { inFlight: 64, valueBytes: 4_096 },
  { inFlight: 64, valueBytes: 65_536 },
]

export async function* benchStore(progress: (what: string) => void): AsyncGenerator<Row> {
  await using tcp = await startTrio(process.execPath, [MEMBER, 'store:level+tcp'])
  await using grpc = await startTrio(process.execPath, [MEMBER, 'store:level+grpc'])
  await using file = await startTrio(process.execPath, [MEMBER, 'store:file+tcp'])
  await using etcd = await startEtcd('put', progress)
  const trios = { TCP: tcp, gRPC: grpc, 'storage-file': file, ...(etcd && { etcd }) }
  for (const load of LOADS) {
    const rates = await measure(trios, load)
    const what = `put of ${figure(load.valueBytes)} bytes, ${load.inFlight} in flight`
    yield { section: 'store', what, unit: '/s', ...relativeTo('etcd', rates) }
  }
}

/** 64 clients increment one key: with `add` on the store, and with compare-and-swap on etcd. */
export async function* benchCounter(progress: (what: string) => void): AsyncGenerator<Row> {
  await using tcp = await startTrio(process.execPath, [MEMBER, 'counter:level+tcp'])
  await using grpc = await startTrio(process.execPath, [MEMBER, 'counter:level+grpc'])
  await using etcd = await startEtcd('increment', progress)
  const trios = { TCP: tcp, gRPC: grpc, ...(etcd && { etcd }) }
  const rates = await measure(trios, { inFlight: 64 })
  const what = 'increments of one key, 64 in flight'
  yield { section: 'counter', what, unit: '/s', ...relativeTo('etcd', rates) }
}

/** Measures the clusters in turns, after one round of warm-up. */
async function measure(
  trios: Readonly<Record<string, Trio>>,
  load: Pick<Load, 'inFlight' | 'valueBytes'>,
): Promise<Samples> {
  const turn = async (trio: Trio): Promise<number> => {
    await sleep(PAUSE_MS)
    return await trio.rate({ ...load, pace: 'together', seconds: SECONDS })
  }
  await interleave(trios, 1, turn)
  return await interleave(trios, roundCount(3), turn)
}

async function startEtcd(
  operation: 'put' | 'increment',
  progress: (what: string) => void,
): Promise<Trio | null> {
  const product = findEtcd()
  progress(product === null ? 'etcd is not installed' : `comparing with ${product.name}`)
  if (product === null) return null
  const generator = await goClient()
  const cluster = await startCluster(product, 3)
  return {
    async rate({ inFlight, valueBytes = 0 }) {
      const result = await generator.run({
        operation,
        addresses: [cluster.leader],
        connections: 1,
        clients: inFlight,
        seconds: SECONDS,
        ...dataSetOf(valueBytes),
      })
      return result.calls / result.seconds
    },
    async [Symbol.asyncDispose]() {
      await cluster[Symbol.asyncDispose]()
      await generator[Symbol.asyncDispose]()
    },
  }
}
