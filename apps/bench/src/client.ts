/** Compares client CPU time per request with the `etcd3` package, using a single member. */
import { etcdClient } from '@coracle/etcd-client'
import { Etcd3 } from 'etcd3'
import { CORACLE, startCluster } from './etcd/servers.ts'
import { interleave, roundCount } from './interleave.ts'
import type { Row } from './report.ts'
import { relativeTo } from './statistics.ts'

type Call = (key: string) => Promise<unknown>

const ROUNDS = roundCount(5)
const WARM_UP_CALLS = 10_000
const KEYS = 1_000
const VALUE = 'x'.repeat(256)
const LOADS = [
  { operation: 'put', inFlight: 100, calls: 10_000 },
  { operation: 'get', inFlight: 100, calls: 10_000 },
  { operation: 'get', inFlight: 1, calls: 2_000 },
] as const

export async function* benchClient(): AsyncGenerator<Row> {
  await using cluster = await startCluster(CORACLE, 1)
  await using etcd = etcdClient({ endpoints: cluster.leader })
  const etcd3 = new Etcd3({ hosts: `http://${cluster.leader}` })
  const operations: Record<'put' | 'get', readonly [ours: Call, theirs: Call]> = {
    put: [(key) => etcd.put(key, VALUE), (key) => etcd3.put(key).value(VALUE).exec()],
    get: [async (key) => (await etcd.get(key))?.text, (key) => etcd3.get(key).string()],
  }
  try {
    for (const call of Object.values(operations).flat())
      await callsPerCpuSecond(call, { inFlight: 100, calls: WARM_UP_CALLS })
    for (const load of LOADS) {
      const [own, other] = operations[load.operation]
      const rates = await interleave({ 'etcd-client': own, etcd3: other }, ROUNDS, (call) =>
        callsPerCpuSecond(call, load),
      )
      yield {
        what: `${load.operation} of ${VALUE.length} bytes, ${load.inFlight} in flight`,
        unit: '/CPU s',
        ...relativeTo('etcd3', rates),
      }
    }
  } finally {
    etcd3.close()
  }
}

async function callsPerCpuSecond(
  call: Call,
  { inFlight, calls }: Record<'inFlight' | 'calls', number>,
): Promise<number> {
  let made = 0
  const work = async (): Promise<void> => {
    while (made < calls) await call(`key/${made++ % KEYS}`)
  }
  const before = process.cpuUsage()
  await Promise.all(Array.from({ length: inFlight }, work))
  const { user, system } = process.cpuUsage(before)
  return calls / ((user + system) / 1e6)
}
