/** The duration of calls per method (etcd's `--metrics=extensive`). */
import { Histogram, type Registry } from 'prom-client'
import type { Rpc } from '../context/method.ts'
import { toRpcLabels, RPC_LABELS } from './rpc-labels.ts'

/** The Prometheus Go client's default buckets, in seconds. */
const BUCKETS: readonly number[] = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10]

/** Wraps a method to record call durations. Streams are timed until they close. */
export type Timed = (rpc: Rpc) => Rpc

/** Registers the call duration histogram. `now` returns the current time in milliseconds. */
export function handlingTimes(registry: Registry, now: () => number): Timed {
  const histogram = new Histogram({
    name: 'grpc_server_handling_seconds',
    help: 'Duration of calls.',
    labelNames: [...RPC_LABELS],
    buckets: [...BUCKETS],
    registers: [registry],
  })
  return (rpc) => {
    const labels = toRpcLabels(rpc.schema)
    // Initialize the series to zero, so that unused methods are exported too, as in etcd.
    histogram.zero(labels)
    const startTimer = (): (() => void) => {
      const startedAt = now()
      return () => histogram.observe(labels, (now() - startedAt) / 1_000)
    }
    switch (rpc.kind) {
      case 'unary':
        return { ...rpc, call: timeUnary(rpc, startTimer) }
      case 'server-stream':
        return { ...rpc, call: timeStream(rpc, startTimer) }
      case 'duplex':
        return { ...rpc, call: timeDuplex(rpc, startTimer) }
    }
  }
}

/** Starts a measurement and returns the function that ends it. */
type StartTimer = () => () => void

function timeUnary(
  rpc: Extract<Rpc, { kind: 'unary' }>,
  startTimer: StartTimer,
): Extract<Rpc, { kind: 'unary' }>['call'] {
  return (request, call) => {
    const stop = startTimer()
    let answer: object | Promise<object>
    try {
      answer = rpc.call(request, call)
    } catch (error) {
      stop()
      throw error
    }
    if (answer instanceof Promise) return answer.finally(stop)
    stop()
    return answer
  }
}

function timeStream(
  rpc: Extract<Rpc, { kind: 'server-stream' }>,
  startTimer: StartTimer,
): Extract<Rpc, { kind: 'server-stream' }>['call'] {
  return async function* messages(request, call) {
    const stop = startTimer()
    try {
      yield* rpc.call(request, call)
    } finally {
      stop()
    }
  }
}

function timeDuplex(
  rpc: Extract<Rpc, { kind: 'duplex' }>,
  startTimer: StartTimer,
): Extract<Rpc, { kind: 'duplex' }>['call'] {
  return (call) => {
    call.onceOver(startTimer())
    rpc.call(call)
  }
}
