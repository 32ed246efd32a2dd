/**
 * Metrics for continuous backup, read from a key in which the backup agent stores its status. They
 * are omitted if no backup is configured.
 */
import {
  BACKUP_KEYS,
  type BackupStatus,
  measureBackupAge,
  parseBackupStatus,
} from '@coracle/etcd-protocol/internal'
import { isPlanned } from '@coracle/kv-state-machine'
import { Gauge, type Registry } from 'prom-client'
import type { ServiceContext } from '../context/context.ts'

const KEY = Buffer.from(BACKUP_KEYS.status)

export function backupMetrics(registry: Registry, context: ServiceContext): void {
  const gauge = (name: string, help: string, read: (found: Found) => number): void => {
    const metric = new Gauge({
      name,
      help,
      registers: [registry],
      async collect() {
        // Ignore read errors. The scrape must still succeed, because it is how operators learn
        // about disk faults.
        const found = await readStatus(context).catch(() => null)
        if (found === null) metric.remove({})
        else metric.set(read(found))
      },
    })
  }
  gauge(
    'coracle_backup_age_seconds',
    'Continuous backup lag in seconds.',
    ({ status, ...position }) => {
      const now = context.options.auth.environment.timeOfDay()
      return measureBackupAge(status, { ...position, now }) / 1_000
    },
  )
  gauge(
    'coracle_backup_gap_timestamp_seconds',
    'Unix time of the last continuous backup gap, or 0 if there was none.',
    ({ status }) => status.gapTime / 1_000,
  )
  gauge(
    'coracle_backup_problems',
    'The number of problems and warnings that the backup agents report.',
    ({ status }) => Number(status.problem !== null) + (status.warnings?.length ?? 0),
  )
}

interface Found {
  readonly status: BackupStatus
  readonly isLastWrite: boolean
  readonly modRevision: number
}

async function readStatus({ options }: ServiceContext): Promise<Found | null> {
  const { stateMachine, environment } = options
  const store = stateMachine.cooperative(environment)
  // Check whether the key exists before reading it. Otherwise, every scrape would increment the
  // range request metric, even without a backup.
  const [newest] = store.inspect?.().versions(KEY, stateMachine.revision) ?? []
  if (newest === undefined) return null
  const result = await store.range({ key: KEY })
  if (result.type === 'failure') return null
  const [pair] = isPlanned(result.kvs) ? await result.kvs.fetchAll() : result.kvs
  const status = pair && parseBackupStatus(Buffer.from(pair.value).toString())
  if (!status) return null
  const { modRevision } = pair
  return { status, modRevision, isLastWrite: modRevision === result.revision }
}
