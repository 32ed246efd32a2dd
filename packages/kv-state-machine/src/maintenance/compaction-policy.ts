import { checkOptionNames } from '@coracle/raft-core/checks'

/** Auto-compaction options. */

/** History retention policy, by time or by number of revisions. */
export type AutoCompaction =
  | {
      readonly mode: 'periodic'
      readonly retentionMs: number
      /**
       * If true, a cluster restored from etcd data is not compacted automatically, because etcd
       * does not compact by default. Default: false.
       */
      readonly unlessFromEtcd?: boolean
    }
  | { readonly mode: 'revision'; readonly retention: number }

/**
 * Number of compaction checks per retention period. Frequent small compactions affect request
 * latency less than occasional large compactions.
 */
export const CHECKS_PER_RETENTION = 10

/** Throws a TypeError for an unknown mode, and a RangeError for an invalid retention. */
export function checkAutoCompaction(policy: AutoCompaction): void {
  if (policy?.mode === 'periodic')
    checkRetention('retentionMs', policy.retentionMs, CHECKS_PER_RETENTION)
  else if (policy?.mode === 'revision') checkRetention('retention', policy.retention, 1)
  else throw new TypeError("autoCompaction.mode must be 'periodic' or 'revision'")
}

export function checkCompactionNames(policy: AutoCompaction): void {
  if (policy.mode === 'revision') checkOptionNames('autoCompaction', policy, ['mode', 'retention'])
  else checkOptionNames('autoCompaction', policy, ['mode', 'retentionMs', 'unlessFromEtcd'])
}

function checkRetention(name: string, value: number, minimum: number): void {
  if (!Number.isSafeInteger(value) || value < minimum)
    throw new RangeError(`${name} must be an integer of at least ${minimum}, not ${value}`)
}
