/**
 * Checks that an "up to date" backup status is accurate: once the agent has had time to detect
 * corruption, a restore must match the cluster.
 */
import { setTimeout } from 'node:timers/promises'
import type { SourceOptions } from '@coracle/backup'
import type { EtcdClient } from '@coracle/etcd-client'
import { BACKUP_KEYS, measureBackupAge, parseBackupStatus } from '@coracle/etcd-protocol/internal'
import type { KeyValue } from '@coracle/kv-state-machine'
import { Violation } from '../report.ts'
import { until } from '../until.ts'
import { digest } from './load.ts'
import { listPairs, restore } from './restore.ts'

export const INTERVAL_MS = 100
/**
 * Time allowed for detecting corruption. The agent verifies the archive every 12 backup intervals,
 * and gets two attempts.
 */
const DETECTION_MS = 2 * 12 * INTERVAL_MS
/**
 * Grace period for slow requests and agent failover on a busy machine. The summary reports how
 * often it was needed.
 */
const GRACE_MS = 18_000

/**
 * Waits until the backup status is "up to date" and a restore matches the cluster. Returns true if
 * the status was still wrong after the detection deadline, but became correct within the grace
 * period.
 */
export async function checkUpToDate(client: EtcdClient, source: SourceOptions): Promise<boolean> {
  await setTimeout(DETECTION_MS)
  const deadline = performance.now() + GRACE_MS
  let wasLate = false
  await until('the backup is up to date', async () => {
    const isOverdue = performance.now() > deadline
    const { pairs, revision } = await client.range({ prefix: '' })
    const pair = pairs.find(({ keyText }) => keyText === BACKUP_KEYS.status)
    const status = parseBackupStatus(pair?.text ?? '')
    const modRevision = pair?.modRevision ?? 0
    const isLastWrite = modRevision === revision
    if (
      status === null ||
      measureBackupAge(status, { isLastWrite, modRevision, now: Date.now() }) > 0
    )
      throw new Error(`the status is ${pair?.text}`)
    const problem = await restore(source).then(
      (state) => (digestData(listPairs(state)) === digestData(pairs) ? null : 'the keys differ'),
      String,
    )
    if (problem === null) return true
    if (isOverdue)
      throw new Violation('"up to date" implies that a restore equals the cluster', problem)
    wasLate = true
    return false
  })
  return wasLate
}

/**
 * Hashes the key-value pairs. Excludes the backup agents' own keys, because an agent updates its
 * status only after the backup is written.
 */
function digestData(pairs: readonly KeyValue[]): string {
  return digest(pairs.filter(({ key }) => !String(Buffer.from(key)).startsWith(BACKUP_KEYS.prefix)))
}
