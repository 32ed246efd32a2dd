/** Capacity benchmarks for watchers, leases and large data sets. */
import { codecsOf, type Int64 } from '@coracle/etcd-protocol'
import type { Client } from '@grpc/grpc-js'
import type { Row } from '../report.ts'
import { leadFirst } from './leader.ts'
import { putAllRequest, putRequest, rangeRequest } from './requests.ts'
import { compare, inTurn, type Round } from './rounds.ts'
import type { Cluster } from './servers.ts'
import { type ByteStream, call, connect, openStreams } from './streams.ts'
import { openWatchers } from './watchers.ts'

interface Figure {
  readonly value: number
  readonly unit: string
  readonly note?: string
}

interface Trial {
  readonly what: string
  run(cluster: Cluster): Promise<Figure>
}

const SECONDS = 5
const PUT = '/etcdserverpb.KV/Put'
const RANGE = '/etcdserverpb.KV/Range'
const TXN = '/etcdserverpb.KV/Txn'

/**
 * The benchmarks share one cluster. Large data sets are loaded last so that they do not affect the
 * other results.
 */
export const TRIALS: readonly Trial[] = [
  { what: 'events to 1,000 watchers of a key', run: fanOut },
  { what: 'lease keep-alives, 1,000 clients', run: keepAlives },
  { what: 'memory of the leader with a million keys', run: memoryOfAMillion },
  { what: 'restart of all three with a million keys', run: restart },
]

export async function measureTrial(trial: Trial, clusters: Round<Cluster>): Promise<Row> {
  const [[ours, etcd] = []] = await inTurn(clusters, 1, async (cluster) => {
    await leadFirst(cluster.addresses)
    return trial.run(cluster)
  })
  if (ours === undefined) throw new Error(`${trial.what}: no result`)
  const { what } = trial
  if (etcd === undefined) return { what, ...ours }
  const note = [ours.note, etcd.note && `etcd ${etcd.note}`].filter(Boolean).join('; ')
  return { what, unit: ours.unit, ...compare([[ours, etcd]], ({ value }) => value), note }
}

/** Measures watch fan-out with 1,000 watchers on one key, after a warm-up. */
async function fanOut(cluster: Cluster): Promise<Figure> {
  const watcherCount = 1_000
  const putCount = 1_000
  using watchers = await openWatchers(cluster.leader, watcherCount, () => 'watched')
  const client = connect(cluster.leader)
  const put = async (times: number): Promise<void> => {
    const before = watchers.events
    await parallel(4, times, () => call(client, PUT, putRequest('watched')))
    await watchers.arrived(before + watcherCount * times)
  }
  try {
    await put(putCount / 2)
    const cpuBefore = await leaderCpuMs(cluster)
    const began = performance.now()
    await put(putCount)
    const seconds = (performance.now() - began) / 1_000
    const events = watcherCount * putCount
    const cpuMs = (await leaderCpuMs(cluster)) - cpuBefore
    const note = `${((cpuMs * 1_000) / events).toFixed(2)} µs of the leader's CPU for each`
    return { value: events / seconds, unit: '/s', note }
  } finally {
    client.close()
  }
}

async function keepAlives({ leader }: Cluster): Promise<Figure> {
  const client = connect(leader)
  const leases = await Promise.all(Array.from({ length: 1_000 }, () => grant(client)))
  const { requests } = codecsOf('etcdserverpb.Lease/LeaseKeepAlive')
  using opened = openStreams(leader, '/etcdserverpb.Lease/LeaseKeepAlive', {
    connections: 10,
    streams: 100,
  })
  let answered = 0
  for (const [at, ID] of leases.entries()) {
    const stream = opened.all[at] as ByteStream
    const request = Buffer.from(requests.encode({ ID }))
    stream.on('data', () => {
      answered += 1
      stream.write(request)
    })
    stream.write(request)
  }
  await delay(1_000)
  const before = answered
  const began = performance.now()
  await delay(SECONDS * 1_000)
  const perSecond = ((answered - before) * 1_000) / (performance.now() - began)
  client.close()
  return { value: perSecond, unit: '/s' }
}

let nextLease = 1

async function grant(client: Client): Promise<Int64> {
  const { requests, responses } = codecsOf('etcdserverpb.Lease/LeaseGrant')
  const request = requests.encode({ TTL: 600, ID: nextLease++ })
  return responses.decode(await call(client, '/etcdserverpb.Lease/LeaseGrant', request)).ID
}

const MILLION = 1_000_000
const KEYS_AT_ONCE = 100

async function memoryOfAMillion(cluster: Cluster): Promise<Figure> {
  const client = connect(cluster.leader)
  const began = performance.now()
  let next = 0
  await parallel(16, MILLION / KEYS_AT_ONCE, () => {
    const keys = Array.from({ length: KEYS_AT_ONCE }, () => keyOf(next++))
    return call(client, TXN, putAllRequest(keys))
  })
  const seconds = (performance.now() - began) / 1_000
  client.close()
  const note = `put in ${seconds.toFixed(0)} s, 100 in a transaction`
  return { value: (await leaderMemory(cluster)) / 2 ** 20, unit: 'MiB', note }
}

function keyOf(number: number): string {
  return `million/${String(number).padStart(7, '0')}`
}

/**
 * Restarts the cluster and measures the time until every member can serve a linearizable read of
 * the last key.
 */
async function restart(cluster: Cluster): Promise<Figure> {
  await cluster.restart('SIGTERM')
  const began = performance.now()
  await Promise.all(cluster.addresses.map(untilServed))
  return { value: (performance.now() - began) / 1_000, unit: 's' }
}

async function untilServed(address: string): Promise<void> {
  const ranges = codecsOf('etcdserverpb.KV/Range').responses
  const client = connect(address)
  const hasKey = async (): Promise<boolean> => {
    const answer = await call(client, RANGE, rangeRequest(keyOf(MILLION - 1), false))
    if (ranges.decode(answer).kvs.length === 0) throw new Error('a key is lost')
    return true
  }
  while (!(await hasKey().catch(refused))) await delay(50)
  client.close()
}

/**
 * Ignores gRPC errors, which are expected until the server is listening and has a leader. Rethrows
 * other errors.
 */
function refused(error: unknown): false {
  const { code } = error as { readonly code?: number }
  if (code === undefined) throw error
  return false
}

async function leaderCpuMs(cluster: Cluster): Promise<number> {
  return (await cluster.cpuMs())[0] ?? Number.NaN
}

async function leaderMemory(cluster: Cluster): Promise<number> {
  return (await cluster.memory())[0] ?? Number.NaN
}

/** Runs `work` `count` times, with at most `width` concurrent calls. */
async function parallel(width: number, count: number, work: () => Promise<unknown>): Promise<void> {
  let left = count
  const worker = async (): Promise<void> => {
    while (left > 0) {
      left -= 1
      await work()
    }
  }
  await Promise.all(Array.from({ length: width }, worker))
}

function delay(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms))
}
