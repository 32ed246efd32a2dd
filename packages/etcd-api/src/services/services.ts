/** All methods of the etcd v3 API, for any transport. */
import type { LocalMember } from '@coracle/etcd-client/internal'
import { METHODS } from '@coracle/etcd-protocol'
import type { AlarmType } from '@coracle/kv-state-machine'
import { autoCompactor } from '@coracle/kv-state-machine/internal'
import type { Closable, NodeId } from '@coracle/raft-core'
import { copyOptions } from '@coracle/raft-core/internal'
import { authService } from './auth/auth-service.ts'
import { serviceContext } from './context/context.ts'
import type { ForwardedAnswer } from './options/forwarding.ts'
import { leaderCalls } from './context/leader-calls.ts'
import { type Method, type Rpc, toRpc } from './context/method.ts'
import { clusterService } from './cluster/cluster-service.ts'
import { trackReadiness } from './cluster/readiness.ts'
import { removeMemberData } from './cluster/removed-members.ts'
import { electionService } from './concurrency/election-service.ts'
import { kvCalls } from './concurrency/kv-calls.ts'
import { lockService } from './concurrency/lock-service.ts'
import { ownerQueue } from './concurrency/owner-queue.ts'
import { healthService } from './grpc/health-service.ts'
import { reflectionService } from './grpc/reflection-service.ts'
import { debugVarsEndpoint } from './endpoints/debug-vars.ts'
import type { Endpoint } from './endpoints/endpoint.ts'
import { healthEndpoints, metricsPortHealth } from './endpoints/health.ts'
import { metricsEndpoint } from './endpoints/metrics.ts'
import { versionEndpoint } from './endpoints/version.ts'
import { inspectionService } from './inspection/inspection-service.ts'
import { kvService } from './kv/kv-service.ts'
import { localMember } from './kv/local-member.ts'
import { leaseService } from './lease/lease-service.ts'
import { type RequestLogs, requestLogs } from './logs/request-logs.ts'
import { raiseAlarm } from './context/alarms.ts'
import { maintenanceService } from './maintenance/maintenance-service.ts'
import { monitorQuota } from './context/quota.ts'
import { etcdMetrics } from './metrics/etcd-metrics.ts'
import { handlingTimes } from './metrics/handling-times.ts'
import { healthMetrics } from './metrics/health-metrics.ts'
import { leaseMetrics } from './lease/lease-metrics.ts'
import { raftStatusMetrics } from './metrics/raft-metrics.ts'
import { requestTimes } from './metrics/request-times.ts'
import { rpcMetrics, type Traffic } from './metrics/rpc-metrics.ts'
import { serverMetrics } from './metrics/server-metrics.ts'
import { workMetrics } from './metrics/work-metrics.ts'
import { migrationService } from './migration/migration-service.ts'
import { type EtcdServicesOptions, resolveOptions } from './options/options.ts'
import { SERVER_OPTIONS, checkServerOptionNames } from './options/unknown-options.ts'
import { watchService } from './watch/watch-service.ts'
import type { WatchSession } from './watch/watch-session.ts'

/**
 * The etcd services for one Raft node. Disposing them fails pending requests with "etcdserver:
 * server stopped", but does not stop the node or the state machine.
 */
export interface EtcdServices extends AsyncDisposable {
  /**
   * All RPC methods in schema order, keyed by gRPC path, such as `/etcdserverpb.KV/Range`. Methods
   * that are not implemented return UNIMPLEMENTED.
   */
  readonly rpcs: ReadonlyMap<string, Rpc>
  /** Plain HTTP endpoints such as `/health` and `/metrics`, keyed by path. */
  readonly endpoints: ReadonlyMap<string, Endpoint>
  /** Counters for bytes sent and received. The transports update them. */
  readonly traffic: Traffic
  /**
   * Executes a call that a follower forwarded to the leader. Errors are returned in the result, so
   * the promise never rejects.
   */
  answerForwarded(path: string, request: Uint8Array): Promise<ForwardedAnswer>
  /** Raises an alarm for a member without waiting for the result. */
  raiseAlarm(type: AlarmType, about: NodeId): void
  /** Ends all streams that would otherwise stay open, so that a graceful shutdown can complete. */
  endStreams(): void
}

/**
 * Creates the etcd services without a network server. Throws a TypeError or RangeError if an option
 * is invalid.
 */
export function createEtcdServices(options: EtcdServicesOptions): EtcdServices & Closable {
  checkServerOptionNames('createEtcdServices', options)
  return memberServices(options)
}

/** Extends `EtcdServices` with package-internal members. */
export interface MemberServices extends EtcdServices, Closable {
  readonly checkCaller: RequestLogs['checkCaller']
  readonly localMember: LocalMember
  readonly metricsPortEndpoints: EtcdServices['endpoints']
  /** Resolves when gRPC clients may use this member. */
  readonly ready: Promise<void>
  endInitialSync(): void
}

export function memberServices(options: EtcdServicesOptions): MemberServices {
  const resolved = resolveOptions(copyOptions(options, SERVER_OPTIONS))
  const metrics = options.metrics ?? etcdMetrics({ environment: options.environment })
  const { registry } = metrics
  const counted = rpcMetrics(registry)
  const context = serviceContext(resolved)
  const { environment } = context.options
  const timed =
    options.metricsDetail === 'extensive'
      ? handlingTimes(registry, () => environment.now())
      : (rpc: Rpc) => rpc
  const measured = requestTimes(registry, () => environment.now())
  raftStatusMetrics(registry, options.node)
  const counts = serverMetrics(registry, context)
  const leases = leaseService(context)
  const stopCounting = leaseMetrics(registry, options.stateMachine, leases)
  const logs = requestLogs(context, registry)
  const stopMeasuring = workMetrics(registry, context.options, logs.noteWork)
  const auth = authService(context)
  const { autoCompaction } = options
  const compactorOptions = {
    ...resolved,
    timeOfDay: () => resolved.auth.environment.timeOfDay(),
    propose: (command: Uint8Array) => context.proposeOwn(command),
  }
  const compactor =
    autoCompaction === undefined ? null : autoCompactor(compactorOptions, autoCompaction)
  const rpcs = new Map<string, Rpc>()
  /**
   * The methods as called by the lock and election services. As in etcd, these internal calls are
   * not counted in the gRPC metrics.
   */
  const internal = new Map<string, Rpc>()
  const kv = kvCalls(internal)
  const queue = ownerQueue(context, kv)
  const calls = leaderCalls(context)
  const cluster = clusterService(context, calls, counts.promotions)
  const memberData = removeMemberData(context)
  const readiness = trackReadiness(context)
  const quotaMonitor = monitorQuota(context)
  const watchSessions = new Set<WatchSession>()
  const inspection = inspectionService(context, { calls, registry, watchSessions })
  const methods: Record<string, Record<string, Method>> = {
    'etcdserverpb.KV': kvService(context),
    'etcdserverpb.Lease': leases.methods,
    'etcdserverpb.Watch': watchService(context, counts.events, watchSessions),
    'etcdserverpb.Cluster': cluster.methods,
    'etcdserverpb.Maintenance': maintenanceService(context, counts.maintenance),
    'etcdserverpb.Auth': auth.methods,
    'coracle.Cluster': cluster.ownMethods,
    'coracle.Migration': migrationService(context),
    'coracle.Inspection': inspection.methods,
    'v3lockpb.Lock': lockService(queue, kv),
    'v3electionpb.Election': electionService(context, queue, kv),
    'grpc.reflection.v1.ServerReflection': reflectionService(),
    'grpc.reflection.v1alpha.ServerReflection': reflectionService(),
    'grpc.health.v1.Health': healthService(readiness),
  }
  for (const schema of METHODS) {
    const method = logs.observePermits(schema, methods[schema.service]?.[schema.method])
    const path = `/${schema.service}/${schema.method}`
    const rpc = measured(toRpc(schema, method, context))
    internal.set(path, rpc)
    rpcs.set(path, timed(counted.count(inspection.record(logs.observe(rpc)))))
  }
  const healthCounts = healthMetrics(registry)
  const endpoints = new Map<string, Endpoint>([
    ...healthEndpoints(context, readiness, healthCounts),
    ['/version', versionEndpoint()],
    ['/debug/vars', debugVarsEndpoint(options.node)],
    ['/metrics', metricsEndpoint(metrics)],
  ])
  const close = async (): Promise<void> => {
    cluster[Symbol.dispose]()
    memberData[Symbol.dispose]()
    readiness[Symbol.dispose]()
    quotaMonitor[Symbol.dispose]()
    inspection[Symbol.dispose]()
    stopCounting()
    stopMeasuring()
    compactor?.[Symbol.dispose]()
    leases[Symbol.dispose]()
    await Promise.all([auth[Symbol.asyncDispose](), context[Symbol.asyncDispose]()])
    logs[Symbol.dispose]()
  }
  return {
    rpcs,
    endpoints,
    metricsPortEndpoints: new Map(endpoints).set(
      '/health',
      metricsPortHealth(context, readiness, healthCounts),
    ),
    traffic: counted.traffic,
    answerForwarded: (path, request) => calls.answer(path, request),
    raiseAlarm: (type, about) => raiseAlarm(context, type, about),
    endStreams: () => context.streams.endAll(),
    checkCaller: logs.checkCaller,
    localMember: localMember(context),
    ready: readiness.ready,
    endInitialSync: () => context.initialSync.end(),
    close,
    [Symbol.asyncDispose]: close,
  }
}
