/**
 * The backend quota. It counts live data, so compaction frees space immediately, whether or not
 * memory has been defragmented.
 */
import type { PutRequest, RequestOp, TxnRequest } from '@coracle/etcd-protocol/wire'
import type { ServiceContext } from './context.ts'
import type { EtcdLimits } from '../options/limits.ts'
import * as errors from '../../protocol/errors.ts'
import { raiseAlarm } from './alarms.ts'

export interface Quota {
  /**
   * Throws `noSpace` if a request of this cost exceeds the quota, and raises the NOSPACE alarm: every
   * member then rejects writes that need space until the alarm is cleared manually.
   */
  check(costBytes: number): void
}

/** A quota of 0 bytes means no limit. */
export function quota(context: ServiceContext): Quota {
  const { stateMachine, limits, isDiskFull } = context.options
  return {
    check(costBytes) {
      // The rest of the log's space is left to elections, leases and deletions.
      if (costBytes > 0 && isDiskFull()) throw errors.noSpace
      if (costBytes === 0 || limits.quotaBackendBytes === 0) return
      if (stateMachine.sizeInUse + costBytes < limits.quotaBackendBytes) return
      raiseAlarm(context, 'no-space')
      throw errors.noSpace
    },
  }
}

/** Practically as soon as in etcd; no request waits for this check. */
const CHECK_INTERVAL_MS = 100

/**
 * Also raises the alarm if writes that another member accepted exceed the quota here, since quotas
 * may differ. Checks only after puts, so that an alarm that was cleared without freeing space returns
 * with the next put, as in etcd.
 */
export function monitorQuota(context: ServiceContext): Disposable {
  const { stateMachine, limits, environment } = context.options
  const { counts } = stateMachine
  let checkedPuts = counts.puts
  const stop = environment.every(CHECK_INTERVAL_MS, () => {
    if (counts.puts === checkedPuts || limits.quotaBackendBytes === 0) return
    checkedPuts = counts.puts
    if (stateMachine.sizeInUse >= limits.quotaBackendBytes) raiseAlarm(context, 'no-space')
  })
  return { [Symbol.dispose]: stop }
}

/** The quota in Status and metrics. As in etcd, -1 means none, so that alerts never report a full store. */
export function reportedQuota({ quotaBackendBytes }: EtcdLimits): number {
  return quotaBackendBytes === 0 ? -1 : quotaBackendBytes
}

/** One page of etcd's database, which is never empty. */
const MIN_REPORTED_BYTES = 4_096

/** A size of the store in Status and metrics. Never 0: etcdctl and alert rules divide by it. */
export function reportedSize(bytes: number): number {
  return Math.max(bytes, MIN_REPORTED_BYTES)
}

/** The overhead per key in etcd's quota calculation. */
const KEY_OVERHEAD_BYTES = 256

export function putCost(request: PutRequest): number {
  return KEY_OVERHEAD_BYTES + request.key.length + request.value.length
}

/** The cost of the more expensive branch, with nested transactions. 0 without puts. */
export function txnCost(request: TxnRequest): number {
  return Math.max(branchCost(request.success), branchCost(request.failure))
}

function branchCost(operations: readonly RequestOp[]): number {
  let cost = 0
  for (const { request_put: put, request_txn: txn } of operations) {
    if (put) cost += putCost(put)
    else if (txn) cost += txnCost(txn)
  }
  return cost
}
