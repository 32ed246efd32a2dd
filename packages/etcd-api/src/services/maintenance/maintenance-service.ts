/** etcdserverpb.Maintenance: status, alarms, hashes, defragmentation, snapshots and leadership transfer. */
import { fromBigInt, type Init, toSafeInteger, toUnsigned } from '@coracle/etcd-protocol'
import type {
  AlarmRequest,
  DowngradeRequest,
  HashKVRequest,
  HashKVResponse,
  HashResponse,
  MoveLeaderRequest,
  SnapshotResponse,
  StatusResponse,
} from '@coracle/etcd-protocol/wire'
import type { CooperativeKvStateMachine } from '@coracle/kv-state-machine'
import { RaftError } from '@coracle/raft-core'
import { nextTurn } from '@coracle/raft-core/internal'
import type { Cancellable } from '../call/call.ts'
import type { ServiceContext } from '../context/context.ts'
import { describeMigration } from '../context/following.ts'
import { type Method, serverStream, unary } from '../context/method.ts'
import { succeeded } from '../call/outcome.ts'
import type { MaintenanceTimes } from '../metrics/maintenance-metrics.ts'
import * as errors from '../../protocol/errors.ts'
import { memberIdOf, nodeIdOf } from '../../protocol/ids.ts'
import { ETCD_STORAGE_VERSION, ETCD_VERSION } from '../../protocol/version.ts'
import { describeAlarm, handleAlarm } from '../context/alarms.ts'
import { downgrade } from './downgrade.ts'
import { reportedQuota, reportedSize } from '../context/quota.ts'
import { etcdSnapshotPieces } from '../../database/snapshot-file.ts'

export function maintenanceService(
  context: ServiceContext,
  times: MaintenanceTimes,
): Record<string, Method> {
  const onLearner = (): boolean => true
  const { stateMachine, environment } = context.options
  const store = stateMachine.cooperative(environment)
  return {
    Status: unary(() => readStatus(context), {
      onLearner,
      duringStartup: (_sync, call) => delayStatus(context, call),
    }),
    Alarm: unary((request: AlarmRequest, call: Cancellable) => handleAlarm(context, request, call)),
    Hash: unary((_request: object, call: Cancellable) => hash(context, store, times, call)),
    HashKV: unary((request: HashKVRequest, call: Cancellable) =>
      hashKv(context, store, times, { request, call }),
    ),
    Defragment: unary(defragment(context, times)),
    Snapshot: serverStream(() => snapshot(context, store, times), { onLearner }),
    MoveLeader: unary((request: MoveLeaderRequest) => moveLeader(context, request)),
    Downgrade: unary((request: DowngradeRequest, call: Cancellable) =>
      downgrade(context, request, call),
    ),
  }
}

/**
 * The startup rule for status requests. A member without data cannot check credentials, so it must
 * catch up first if it expects to need them.
 */
export function delayStatus(
  { initialSync, options }: ServiceContext,
  call: Cancellable,
): Promise<void> | null {
  const mustCatchUp = options.expectsAuth && !initialSync.hasData
  return mustCatchUp ? initialSync.wait(call) : initialSync.waitBriefly()
}

/**
 * Returns this member's status. It uses only local state, so it works even when there is no leader.
 */
export function readStatus(context: ServiceContext): Init<StatusResponse> {
  const { node, stateMachine, limits, isDiskFull, isCatchingUp } = context.options
  const status = node.status()
  context.leadership.observe(status)
  const noLeader = status.leader === null ? [errors.noLeader.message] : []
  const catchingUp =
    status.leader !== null && isCatchingUp() ? ['catching up: the revision may be old'] : []
  const diskFull = isDiskFull() ? ['no space left on the disk of this member'] : []
  const alarms = stateMachine.alarms().map(describeAlarm)
  const migration = describeMigration(stateMachine) ?? []
  const { downgradeTarget } = stateMachine
  return {
    header: context.header(stateMachine.revision),
    version: ETCD_VERSION,
    dbSize: reportedSize(stateMachine.size),
    leader: status.leader === null ? 0 : fromBigInt(memberIdOf(status.leader)),
    raftIndex: status.commitIndex,
    raftTerm: context.leadership.appliedTerm,
    raftAppliedIndex: status.appliedIndex,
    errors: [...noLeader, ...catchingUp, ...diskFull, ...alarms].concat(migration),
    dbSizeInUse: reportedSize(stateMachine.sizeInUse),
    isLearner: context.leadership.learner,
    storageVersion: ETCD_STORAGE_VERSION,
    dbSizeQuota: reportedQuota(limits),
    downgradeInfo: { enabled: downgradeTarget !== '', targetVersion: downgradeTarget },
  }
}

async function hash(
  context: ServiceContext,
  store: CooperativeKvStateMachine,
  times: MaintenanceTimes,
  call: Cancellable,
): Promise<Init<HashResponse>> {
  const { revision } = context.options.stateMachine
  const stop = times.hash()
  const sum = await store.hash(call)
  stop()
  return { header: context.header(revision), hash: sum }
}

async function hashKv(
  context: ServiceContext,
  store: CooperativeKvStateMachine,
  times: MaintenanceTimes,
  { request, call }: { readonly request: HashKVRequest; readonly call: Cancellable },
): Promise<Init<HashKVResponse>> {
  const stop = times.hashOfRevision()
  const result = succeeded(await store.hashKvBefore(toSafeInteger(request.revision), call))
  stop()
  return {
    header: context.header(result.revision),
    hash: result.hash,
    compact_revision: result.compactRevision,
    // For a negative revision, return the request's original 64-bit value, because converting it to
    // a number may have lost precision.
    hash_revision: result.hashRevision < 0 ? request.revision : result.hashRevision,
  }
}

/**
 * Handles a Defragment request for both memory and disk. Concurrent requests share one run. Unlike
 * in etcd, defragmentation does not block other requests. It is also optional, because compaction
 * already frees space.
 */
function defragment(context: ServiceContext, times: MaintenanceTimes): () => Promise<object> {
  const { stateMachine, environment, defragment: defragmentDisk } = context.options
  let running: Promise<object> | null = null
  const run = async (): Promise<object> => {
    while (stateMachine.tidySome()) await nextTurn(environment)
    await defragmentDisk()
    // As in etcd, the response has no header.
    return {}
  }
  const begin = (): Promise<object> => {
    const stop = times.defragment()
    return run().finally(() => {
      running = null
      stop()
    })
  }
  return () => (running ??= begin())
}

async function* snapshot(
  context: ServiceContext,
  store: CooperativeKvStateMachine,
  times: MaintenanceTimes,
): AsyncGenerator<Init<SnapshotResponse>> {
  const { environment } = context.options
  const stop = times.snapshot()
  try {
    for await (const piece of etcdSnapshotPieces(store, () => nextTurn(environment)))
      yield {
        remaining_bytes: piece.remainingBytes,
        blob: piece.bytes,
        version: ETCD_STORAGE_VERSION,
      }
  } finally {
    stop()
  }
}

/**
 * Transfers leadership, and responds once the target member is the leader. As in etcd, the response
 * has no header.
 */
export async function moveLeader(
  context: ServiceContext,
  request: MoveLeaderRequest,
): Promise<object> {
  const { node } = context.options
  const { id, role, membership } = node.status()
  if (role !== 'leader') throw errors.notLeader
  const targetId = toUnsigned(request.targetID)
  const target = targetId === 0n ? null : nodeIdOf(targetId)
  if (target === null || !membership.voters.includes(target)) throw errors.badTransferee
  if (target === id) return {}
  try {
    await node.transferLeadership(target)
  } catch (error) {
    if (!(error instanceof RaftError)) throw error
    if (error.code === 'NOT_LEADER') throw errors.notLeader
    throw error.code === 'STOPPED' ? errors.stopped : errors.transferTimeout
  }
  return {}
}
