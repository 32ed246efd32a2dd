/** grpc.health.v1.Health: whether this member serves requests, for load balancers and kubelets. */
import { METHODS } from '@coracle/etcd-protocol'
import {
  type HealthCheckRequest,
  type HealthCheckResponse,
  HealthCheckResponse_ServingStatus as Status,
} from '@coracle/etcd-protocol/wire'
import { Code } from '@coracle/grpc-server'
import type { Call } from '../call/call.ts'
import { type Method, serverStream, unary } from '../context/method.ts'
import { EtcdError } from '../../protocol/errors.ts'

export function healthService(): Record<string, Method> {
  const onLearner = (): boolean => true
  const always = { onLearner, duringStartup: () => null }
  return {
    Check: unary(check, always),
    Watch: serverStream(watch, always),
  }
}

/**
 * The service names that a health check accepts. An empty name refers to the whole server. All
 * services report the same status.
 */
const NAMES: ReadonlySet<string> = new Set(['', ...METHODS.map(({ service }) => service)])

function check(request: HealthCheckRequest): HealthCheckResponse {
  if (!NAMES.has(request.service)) throw new EtcdError(Code.NOT_FOUND, 'unknown service')
  return { status: Status.SERVING }
}

/**
 * Sends the status once and keeps the stream open. The status never changes while the server is
 * running.
 */
async function* watch(
  request: HealthCheckRequest,
  call: Call,
): AsyncGenerator<HealthCheckResponse> {
  yield { status: NAMES.has(request.service) ? Status.SERVING : Status.SERVICE_UNKNOWN }
  await new Promise<void>((resolve) => call.onceOver(resolve))
}
