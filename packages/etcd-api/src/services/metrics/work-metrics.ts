/** The duration of applied commands and range requests, as in etcd 3.5 and 3.6. */
import type { KvWork } from '@coracle/kv-state-machine'
import type { Registry } from 'prom-client'
import type { ResolvedOptions } from '../options/options.ts'
import { gauge } from './collect.ts'
import { FastHistogram, fastHistograms } from './fast-histogram.ts'
import { doubling } from './histograms.ts'

/** Maps command types to etcd's `op` labels. Commands with no etcd equivalent are not measured. */
const OPERATIONS: Readonly<Record<string, string>> = {
  put: 'Put',
  'delete-range': 'DeleteRange',
  txn: 'Txn',
  compact: 'Compaction',
  'lease-grant': 'LeaseGrant',
  'lease-revoke': 'LeaseRevoke',
  'lease-checkpoint': 'LeaseCheckpoint',
  alarm: 'Alarm',
  'publish-member': 'ClusterMemberAttrSet',
  downgrade: 'DowngradeInfoSet',
  'auth authenticate': 'Authenticate',
  'auth keep-tokens': 'Authenticate',
  'auth enable': 'AuthEnable',
  'auth disable': 'AuthDisable',
  'auth user-add': 'AuthUserAdd',
  'auth user-delete': 'AuthUserDelete',
  'auth user-change-password': 'AuthUserChangePassword',
  'auth user-grant-role': 'AuthUserGrantRole',
  'auth user-revoke-role': 'AuthUserRevokeRole',
  'auth role-add': 'AuthRoleAdd',
  'auth role-delete': 'AuthRoleDelete',
  'auth role-grant-permission': 'AuthRoleGrantPermission',
  'auth role-revoke-permission': 'AuthRoleRevokePermission',
}

/** Histogram buckets from 0.1 ms to 52 s, as in etcd. */
const BOUNDS = doubling(0.0001, 20)

/** Success and failure histograms for one operation type. */
class Outcomes {
  readonly succeeded: FastHistogram = new FastHistogram(BOUNDS)
  readonly failed: FastHistogram = new FastHistogram(BOUNDS)
}

/**
 * Starts timing store operations, and passes each duration to `onWork`. Returns a stop function.
 */
export function workMetrics(
  registry: Registry,
  { stateMachine, environment, auth }: ResolvedOptions,
  onWork: (work: KvWork, ms: number) => void,
): () => void {
  const applied = new Map<string, Outcomes>()
  const ranges = new Outcomes()
  let compactedAt = 0
  fastHistograms(
    registry,
    { name: 'etcd_server_apply_duration_seconds', help: 'Duration of applying a command.' },
    function* () {
      for (const [op, { succeeded, failed }] of applied) {
        yield [succeeded, { version: 'v3', op, success: 'true' }]
        yield [failed, { version: 'v3', op, success: 'false' }]
      }
    },
  )
  fastHistograms(
    registry,
    { name: 'etcd_server_range_duration_seconds', help: 'Duration of a range request.' },
    () => [
      [ranges.succeeded, { success: 'true' }],
      [ranges.failed, { success: 'false' }],
    ],
  )
  const last = {
    name: 'etcd_debugging_mvcc_db_compaction_last',
    help: 'Time of the last compaction in seconds since 1970.',
  }
  gauge(registry, last, () => compactedAt)
  const findOutcomes = (work: KvWork): Outcomes | null => {
    if (work.type === 'range') return ranges
    const op = OPERATIONS[work.type === 'auth' ? `auth ${work.request.type}` : work.type]
    if (op === undefined) return null
    let outcomes = applied.get(op)
    if (outcomes === undefined) applied.set(op, (outcomes = new Outcomes()))
    return outcomes
  }
  return stateMachine.followWork((work) => {
    const startedAt = environment.now()
    return (succeeded) => {
      const ms = environment.now() - startedAt
      findOutcomes(work)?.[succeeded ? 'succeeded' : 'failed'].observe(ms / 1_000)
      onWork(work, ms)
      if (work.type === 'compact' && succeeded)
        compactedAt = Math.floor(auth.environment.timeOfDay() / 1_000)
    }
  })
}
