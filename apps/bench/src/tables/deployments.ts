/** Compares tables on a leader, on a follower and on a separate server with Postgres. */
import { etcdClient } from '@coracle/etcd-client'
import { leadFirst } from '../etcd/leader.ts'
import { CORACLE, startCluster } from '../etcd/servers.ts'
import { interleave, roundCount, samplesOf } from '../interleave.ts'
import type { Row } from '../report.ts'
import { watchStalls } from '../stalls.ts'
import { relativeTo } from '../statistics.ts'
import { type CallLoad, type CallName, type Consistency, openShop, timeCalls } from './calls.ts'
import { findPostgres, startPostgres } from './postgres.ts'
import { startService } from './service.ts'

const ROUNDS = roundCount(5)
const ROUND_SECONDS = 0.6
const WARM_UP_SECONDS = 3
/** The defaults of an embedded member. The bulk insert exceeds the server's defaults. */
const SERVER_LIMITS = ['--max-txn-ops=65536', `--max-request-bytes=${16 << 20}`]
/** Separates the rows that the follower inserts from the leader's rows in the same table. */
const FOLLOWER_ID_OFFSET = 1e7

interface Workload {
  readonly name: string
  readonly call: CallName
  readonly consistency?: Consistency
  readonly baseline?: 'terseShop'
}

const WORKLOADS: readonly Workload[] = [
  { name: 'get a row', call: 'get' },
  { name: 'get a row, local read', call: 'get', consistency: 'local' },
  { name: '20 rows by index', call: 'list' },
  { name: '20 rows by index, local read', call: 'list', consistency: 'local' },
  { name: 'transfer between two rows', call: 'transfer' },
  { name: 'transfer, single SQL statement', call: 'transfer', baseline: 'terseShop' },
  { name: 'insert with two indexes', call: 'insert' },
  { name: 'insert 10,000 rows', call: 'import' },
]

const DELAYS = [
  ['medianMs', 'median latency'],
  ['p99Ms', 'p99 latency'],
  ['longestStallMs', 'longest event loop stall'],
] as const

/**
 * The embedded workloads run in a member's process. The other clients run in this process, and
 * connect to the server's leader and the Postgres primary.
 */
export async function* benchDeployments(progress: (what: string) => void): AsyncGenerator<Row> {
  const programs = findPostgres()
  if (programs === null) return progress('Postgres was not found: set PG_BIN to its bin directory')
  await using postgres = await startPostgres(programs)
  await using service = await startService()
  await using server = await startCluster(CORACLE, 3, SERVER_LIMITS)
  await using client = etcdClient({ endpoints: server.leader })
  const remoteShop = await openShop(client)
  progress(`comparing with Postgres ${postgres.version}`)
  const [leader, follower] = await service.listMembers()
  for (const { name, call, consistency = 'linearizable', baseline = 'shop' } of WORKLOADS) {
    await leadFirst(server.addresses)
    const systems = {
      leader: (load: CallLoad) => leader.ask('call', { ...load, consistency }),
      follower: (load: CallLoad) =>
        follower.ask('call', { ...load, consistency, idOffset: FOLLOWER_ID_OFFSET }),
      'separate server': (load: CallLoad) =>
        watchStalls(() => timeCalls(remoteShop(consistency), load)),
      Postgres: (load: CallLoad) => watchStalls(() => timeCalls(postgres[baseline], load)),
    }
    const measure = (rounds: number, inFlight: number, seconds: number) =>
      interleave(systems, rounds, (run) => run({ call, inFlight, seconds }))
    if (call !== 'import') await measure(1, 64, WARM_UP_SECONDS)
    for (const inFlight of call === 'import' ? [1] : [1, 64]) {
      // Code that runs once per batch is still cold after the concurrent warm-up.
      if (inFlight === 1) await measure(1, 1, WARM_UP_SECONDS / 2)
      const results = await measure(ROUNDS, inFlight, ROUND_SECONDS)
      if ((await service.listMembers())[0] !== leader)
        throw new Error('the leader changed during the measurement: is the machine busy?')
      const what = `${name}, ${inFlight} in flight`
      const rates = samplesOf(results, ({ rate }) => rate)
      yield { section: 'throughput', what, unit: '/s', ...relativeTo('Postgres', rates) }
      for (const [field, section] of DELAYS)
        yield { section, what, unit: 'ms', samples: samplesOf(results, (each) => each[field]) }
    }
  }
}
