/** Enforces the storage quota, and raises the NOSPACE alarm. */
import type { RequestOp, TxnRequest } from '@coracle/etcd-protocol/wire'
import { exceedsQuota, putCost } from '@coracle/kv-state-machine/internal'
import type { ServiceContext } from './context.ts'
import type { EtcdLimits } from '../options/limits.ts'
import * as errors from '../../protocol/errors.ts'
import { raiseAlarm } from './alarms.ts'

export interface Quota {
  /**
   * Checks that `costBytes` more bytes fit within the quota. If not, raises the NOSPACE alarm and
   * throws. All members then reject writes that add data, until an operator clears the alarm.
   */
  check(costBytes: number): void
}

/** A quota of 0 bytes means no limit. */
export function quota(context: ServiceContext): Quota {
  const { stateMachine, limits, isDiskFull } = context.options
  return {
    check(costBytes) {
      // When the disk is full, reject writes that add data. The remaining log space is reserved for
      // elections, leases and deletes.
      if (costBytes > 0 && isDiskFull()) throw errors.noSpace
      if (costBytes === 0 || !exceedsQuota(stateMachine, costBytes, limits.quotaBackendBytes))
        return
      raiseAlarm(context, 'no-space')
      throw errors.noSpace
    },
  }
}

/**
 * How often the quota is checked in the background. The interval is short, so that the alarm is
 * raised almost as promptly as in etcd.
 */
const CHECK_INTERVAL_MS = 100

/**
 * Periodically checks this member's quota, and raises the NOSPACE alarm if it is exceeded. This
 * catches writes accepted by other members, which may have a larger quota. As in etcd, if the alarm
 * is cleared without freeing space, the next put raises it again.
 */
export function monitorQuota(context: ServiceContext): Disposable {
  const { stateMachine, limits, environment } = context.options
  const { counts } = stateMachine
  let checkedPuts = counts.puts
  const stop = environment.every(CHECK_INTERVAL_MS, () => {
    if (counts.puts === checkedPuts || limits.quotaBackendBytes === 0) return
    checkedPuts = counts.puts
    if (exceedsQuota(stateMachine, 0, limits.quotaBackendBytes)) raiseAlarm(context, 'no-space')
  })
  return { [Symbol.dispose]: stop }
}

/**
 * The quota reported in Status and metrics. As in etcd, unlimited is reported as -1 to avoid false
 * alerts.
 */
export function reportedQuota({ quotaBackendBytes }: EtcdLimits): number {
  return quotaBackendBytes === 0 ? -1 : quotaBackendBytes
}

/** The smallest database size to report: one bbolt page. A real etcd database is never empty. */
const MIN_REPORTED_BYTES = 4_096

/**
 * The store size reported in Status and metrics. Never 0, because etcdctl and alert rules divide by
 * it.
 */
export function reportedSize(bytes: number): number {
  return Math.max(bytes, MIN_REPORTED_BYTES)
}

/**
 * Estimates how many bytes a transaction adds to the store. Adds up the puts in each branch,
 * including nested transactions, and returns the larger total.
 */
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
