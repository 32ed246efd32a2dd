/**
 * A durable, replicated, etcd-compatible key-value server that runs inside your application.
 *
 * @packageDocumentation
 */
export { BackupError, type Moment } from '@coracle/backup'
export { saveBackup } from '@coracle/cluster'
export type { EmbeddedBackupOptions } from './backups/continuous.ts'
export type { MetricsSource } from './metrics.ts'
export {
  recoverEmbedded,
  type RecoverEmbeddedOptions,
  type RestoredMoment,
  restoreEmbedded,
  restoreEmbeddedAt,
  type RestoreEmbeddedAtOptions,
  type RestoreEmbeddedOptions,
} from './offline.ts'
export { type Embedded, type EmbeddedOptions, startEmbedded } from './start.ts'
