/** RPC metrics, named to match etcd and Go gRPC servers. */
import type { Registry } from 'prom-client'
import type { Rpc } from '../context/method.ts'
import { clientRequests } from './client-requests.ts'
import { counters, counter, type Sample } from './collect.ts'
import { countDuplex, countStream, countUnary } from './counted-calls.ts'
import { CODES, Counts } from './rpc-counts.ts'
import { RPC_LABELS } from './rpc-labels.ts'

/** Protobuf or JSON payload bytes, excluding transport overhead. */
export interface Traffic {
  received: number
  sent: number
}

export interface RpcMetrics {
  /** Wraps a method to count its calls. */
  count(rpc: Rpc): Rpc
  /** Updated by the transports. */
  readonly traffic: Traffic
}

export function rpcMetrics(registry: Registry): RpcMetrics {
  const all: Counts[] = []
  const traffic: Traffic = { received: 0, sent: 0 }
  register(registry, all, traffic)
  const clients = clientRequests(registry)
  return {
    traffic,
    count(rpc) {
      const counts = new Counts(rpc)
      all.push(counts)
      switch (rpc.kind) {
        case 'unary':
          return { ...rpc, call: countUnary(rpc, counts, clients) }
        case 'server-stream':
          return { ...rpc, call: countStream(rpc, counts, clients) }
        case 'duplex':
          return { ...rpc, call: countDuplex(rpc, counts, clients) }
      }
    },
  }
}

function register(registry: Registry, all: readonly Counts[], traffic: Traffic): void {
  const perMethod = (name: string, help: string, read: (counts: Counts) => number): void =>
    counters(registry, { name, help, labels: RPC_LABELS }, () =>
      all.map((counts): Sample => [read(counts), ...counts.labels]),
    )
  perMethod('grpc_server_started_total', 'Started calls.', ({ started }) => started)
  perMethod(
    'grpc_server_msg_received_total',
    'Received request messages.',
    ({ received }) => received,
  )
  perMethod('grpc_server_msg_sent_total', 'Sent response messages.', ({ sent }) => sent)
  const handled = { name: 'grpc_server_handled_total', help: 'Completed calls by status code.' }
  counters(registry, { ...handled, labels: [...RPC_LABELS, 'grpc_code'] }, () =>
    all.flatMap((counts) =>
      CODES.map((code, i): Sample => [counts.handled[i] ?? 0, ...counts.labels, code]),
    ),
  )
  // These gRPC byte counters also include JSON gateway traffic. This matches etcd, where the
  // gateway forwards requests over gRPC.
  const bytes = (name: string, help: string, read: () => number): void =>
    counter(registry, { name: `etcd_network_client_grpc_${name}`, help }, read)
  bytes('received_bytes_total', 'Bytes of requests.', () => traffic.received)
  bytes('sent_bytes_total', 'Bytes of responses.', () => traffic.sent)
}
