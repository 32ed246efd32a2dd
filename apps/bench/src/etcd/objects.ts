/** A Kubernetes-like workload: lists, historical watches and large values. */
import { randomBytes, randomInt } from 'node:crypto'
import { codecOf, codecsOf, fieldNumber, type Init } from '@coracle/etcd-protocol'
import {
  Compare_CompareResult,
  Compare_CompareTarget,
  type RangeRequest,
  type WatchCreateRequest,
} from '@coracle/etcd-protocol/wire'
import type { Client } from '@grpc/grpc-js'
import { roundCount } from '../interleave.ts'
import type { Row } from '../report.ts'
import type { Generator } from './load.ts'
import { countOf, prefix } from './requests.ts'
import { compare, formatMedians, inTurn, type Round } from './rounds.ts'
import type { Cluster } from './servers.ts'
import { type ByteStream, call, connect, openStreams } from './streams.ts'

const OBJECTS = 50_000
const PER_NAMESPACE = 500
const PER_TXN = 100
const QUIET_PREFIXES = 200
const TURN_MS = 1_500
const ROUNDS = roundCount(3)
const SECTION = 'Kubernetes-like workload'

const VALUE = randomBytes(2_000)
const EVENTS = fieldNumber('etcdserverpb.WatchResponse', 'events')
const ALL = prefix('/pods')

interface Work {
  readonly what: string
  readonly clients: number
  /** Watches to keep open while the workload runs. */
  readonly watches?: readonly Init<WatchCreateRequest>[]
  /**
   * Sends one request. The response is not decoded, because decoding would dominate the
   * measurement.
   */
  readonly call: (client: Client, address: string) => Promise<unknown>
}

/**
 * The write workloads run last, so that the read workloads see the same data on Coracle and etcd.
 */
const WORK: readonly Work[] = [
  { what: 'list all values', clients: 1, call: range(() => ALL) },
  { what: 'list all keys', clients: 1, call: range(() => ({ ...ALL, keys_only: true })) },
  {
    what: 'list 10 values at a past revision, 4 clients',
    clients: 4,
    call: range(() => ({ ...ALL, limit: 10, revision: OBJECTS / PER_TXN })),
  },
  { what: 'watch 50,000 past changes', clients: 1, call: replay([ALL], OBJECTS) },
  {
    what: '200 watchers of quiet prefixes resume from before those changes',
    clients: 1,
    call: replay(
      Array.from({ length: QUIET_PREFIXES }, (_, at) => prefix(`/quiet/${at}`)),
      QUIET_PREFIXES,
    ),
  },
  {
    what: 'compare and update a watched value, 32 clients',
    clients: 32,
    watches: [{ ...ALL, prev_kv: true }],
    call: update,
  },
  { what: 'put of 16 kB, 32 clients', clients: 32, call: put(16_000) },
  { what: 'put of 500 kB, 8 clients', clients: 8, call: put(500_000) },
]

/** Runs the Kubernetes-like workloads. The clusters must be empty. */
export async function* measureObjects(
  clusters: Round<Cluster>,
  generator: Generator,
): AsyncGenerator<Row> {
  await inTurn(clusters, 1, fill)
  yield await measureList(clusters, generator)
  for (const work of WORK) {
    const rounds = await inTurn(clusters, ROUNDS, (cluster) => run(work, cluster))
    const note = `CPU of the members ${formatMedians(compare(rounds, ({ cpuMs }) => cpuMs))} ms`
    yield {
      section: SECTION,
      what: work.what,
      unit: '/s',
      ...compare(rounds, ({ rate }) => rate),
      note,
    }
  }
}

/** Uses the load generator, because grpc-js is the bottleneck for responses of this size. */
async function measureList(clusters: Round<Cluster>, generator: Generator): Promise<Row> {
  const load = { operation: 'list', connections: 1, clients: 4, seconds: TURN_MS / 1_000 } as const
  const list = ({ leader }: Cluster) => generator.run({ ...load, addresses: [leader] })
  // The first round is the warm-up.
  const [, ...rounds] = await inTurn(clusters, 1 + roundCount(5), list)
  const rates = compare(rounds, ({ calls, seconds }) => calls / seconds)
  return {
    section: SECTION,
    what: 'list 500 values, 4 clients',
    unit: '/s',
    ...rates,
    note: generator.name,
  }
}

async function fill({ leader }: Cluster): Promise<void> {
  // Use a prime stride so that adjacent keys are not written consecutively.
  const objects = Array.from({ length: OBJECTS }, (_, at) => keyOf((at * 7_919) % OBJECTS))
  const quiet = Array.from({ length: QUIET_PREFIXES }, (_, at) => Buffer.from(`/quiet/${at}/key`))
  const puts = [...objects, ...quiet].map((key) => ({ request_put: { key, value: VALUE } }))
  const client = connect(leader)
  try {
    for (let at = 0; at < puts.length; at += PER_TXN)
      await send(client, 'Txn', { success: puts.slice(at, at + PER_TXN) })
  } finally {
    client.close()
  }
}

/** Measures throughput and the cluster's total CPU time per request. */
async function run(
  work: Work,
  cluster: Cluster,
): Promise<{ readonly rate: number; readonly cpuMs: number }> {
  const cpuMs = async (): Promise<number> => (await cluster.cpuMs()).reduce((a, b) => a + b)
  const { leader } = cluster
  using watching = watch(leader, work.watches ?? [])
  watching.stream.resume()
  const client = connect(leader)
  const cpuBefore = await cpuMs()
  const began = performance.now()
  let calls = 0
  const loop = async (): Promise<void> => {
    for (; performance.now() - began < TURN_MS; calls++) await work.call(client, leader)
  }
  await Promise.all(Array.from({ length: work.clients }, loop)).finally(() => client.close())
  const rate = (calls * 1_000) / (performance.now() - began)
  return { rate, cpuMs: ((await cpuMs()) - cpuBefore) / calls }
}

function range(request: () => Init<RangeRequest>): Work['call'] {
  return (client) => send(client, 'Range', request())
}

function put(bytes: number): Work['call'] {
  const value = randomBytes(bytes)
  return (client) => send(client, 'Put', { key: Buffer.from(`/put/${randomInt(50)}`), value })
}

function update(client: Client): Promise<unknown> {
  const key = keyOf(randomInt(OBJECTS))
  return send(client, 'Txn', {
    compare: [
      {
        key,
        target: Compare_CompareTarget.MOD,
        result: Compare_CompareResult.GREATER,
        mod_revision: 0,
      },
    ],
    success: [{ request_put: { key, value: VALUE } }],
    failure: [{ request_range: { key } }],
  })
}

/** Watches from revision 1 until the given number of events is received. */
function replay(intervals: readonly Init<WatchCreateRequest>[], events: number): Work['call'] {
  return async (_, address) => {
    using watching = watch(
      address,
      intervals.map((each) => ({ ...each, start_revision: 1 })),
    )
    let left = events
    for await (const message of watching.stream as AsyncIterable<Buffer>) {
      left -= countOf(EVENTS, message, 0, message.length)
      if (left <= 0) return
    }
    throw new Error(`the watch ended ${left} events early`)
  }
}

function watch(
  address: string,
  requests: readonly Init<WatchCreateRequest>[],
): Disposable & { readonly stream: ByteStream } {
  const opened = openStreams(address, '/etcdserverpb.Watch/Watch', { connections: 1, streams: 1 })
  const stream = opened.all[0] as ByteStream
  for (const request of requests)
    stream.write(
      Buffer.from(codecOf('etcdserverpb.WatchRequest').encode({ create_request: request })),
    )
  return { ...opened, stream }
}

function send(client: Client, method: 'Put' | 'Range' | 'Txn', request: object): Promise<unknown> {
  const path = `etcdserverpb.KV/${method}` as const
  return call(client, `/${path}`, codecsOf(path).requests.encode(request))
}

function namespaceOf(object: number): string {
  return `/pods/ns${Math.floor(object / PER_NAMESPACE)}`
}

function keyOf(object: number): Buffer {
  return Buffer.from(`${namespaceOf(object)}/pod-${object}`)
}
