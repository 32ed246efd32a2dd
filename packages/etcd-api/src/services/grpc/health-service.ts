/** grpc.health.v1.Health: whether this member serves requests, for load balancers and kubelets. */
import { METHODS } from '@coracle/etcd-protocol'
import {
  type HealthCheckRequest,
  type HealthCheckResponse,
  HealthCheckResponse_ServingStatus as Status,
} from '@coracle/etcd-protocol/wire'
import { Code } from '@coracle/grpc-server'
import type { Call } from '../call/call.ts'
import type { Readiness } from '../cluster/readiness.ts'
import { type Method, serverStream, unary } from '../context/method.ts'
import { EtcdError } from '../../protocol/errors.ts'

export function healthService(readiness: Readiness): Record<string, Method> {
  const onLearner = (): boolean => true
  const always = { onLearner, duringStartup: () => null }
  return {
    Check: unary((request: HealthCheckRequest) => check(readiness, request), always),
    Watch: serverStream(
      (request: HealthCheckRequest, call) => watch(readiness, request, call),
      always,
    ),
  }
}

/**
 * The service names that a health check accepts. An empty name refers to the whole server. All
 * services report the same status.
 */
const NAMES: ReadonlySet<string> = new Set(['', ...METHODS.map(({ service }) => service)])

function check(readiness: Readiness, request: HealthCheckRequest): HealthCheckResponse {
  if (!NAMES.has(request.service)) throw new EtcdError(Code.NOT_FOUND, 'unknown service')
  return { status: readiness.isReady ? Status.SERVING : Status.NOT_SERVING }
}

/** Sends the status and keeps the stream open. The status changes only when startup completes. */
async function* watch(
  readiness: Readiness,
  request: HealthCheckRequest,
  call: Call,
): AsyncGenerator<HealthCheckResponse> {
  const over = new Promise<void>((resolve) => call.onceOver(resolve))
  const first = NAMES.has(request.service)
    ? check(readiness, request)
    : { status: Status.SERVICE_UNKNOWN }
  yield first
  if (first.status === Status.NOT_SERVING) {
    const done = new Promise<void>((resolve) => call.onceOver(readiness.onceReady(resolve)))
    await Promise.race([done, over])
    if (readiness.isReady) yield { status: Status.SERVING }
  }
  await over
}
