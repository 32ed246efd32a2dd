import { randomInt } from 'node:crypto'
import type { Client } from '@grpc/grpc-js'
import { median, percentile } from '../statistics.ts'
import type { Load, Measured, Operation } from './load.ts'
import { listRequest, putRequest, rangeRequest, txnRequest } from './requests.ts'
import { call, connect } from './streams.ts'

const KEYS = 10_000

const CALLS: Readonly<Record<Operation, readonly [string, (key: string) => Uint8Array]>> = {
  get: ['/etcdserverpb.KV/Range', (key) => rangeRequest(key, false)],
  list: ['/etcdserverpb.KV/Range', () => listRequest(`/pods/ns${randomInt(100)}`)],
  put: ['/etcdserverpb.KV/Put', putRequest],
  txn: ['/etcdserverpb.KV/Txn', txnRequest],
}

/** Runs the workload with in-process clients. */
export async function runClients(load: Load): Promise<Measured> {
  const { operation, addresses, connections, clients, seconds } = load
  const connected = Array.from({ length: connections }, (_, i) =>
    connect(addresses[i % addresses.length] ?? ''),
  )
  const [path, requestOf] = CALLS[operation]
  const latencies: number[] = []
  let left = load.calls ?? Infinity
  const cpu = process.cpuUsage()
  const began = performance.now()
  const work = async (client: Client): Promise<void> => {
    for (let sent = began; sent - began < seconds * 1_000 && left-- > 0;) {
      await call(client, path, requestOf(`key/${Math.floor(Math.random() * KEYS)}`))
      const answered = performance.now()
      latencies.push(answered - sent)
      sent = answered
    }
  }
  await Promise.all(
    Array.from({ length: clients }, (_, i) => work(connected[i % connections] as Client)),
  )
  const elapsed = (performance.now() - began) / 1_000
  const { user, system } = process.cpuUsage(cpu)
  for (const client of connected) client.close()
  return {
    calls: latencies.length,
    seconds: elapsed,
    p50Ms: median(latencies),
    p99Ms: percentile(latencies, 0.99),
    p999Ms: percentile(latencies, 0.999),
    maxMs: percentile(latencies, 1),
    cpuMs: (user + system) / 1_000,
  }
}
