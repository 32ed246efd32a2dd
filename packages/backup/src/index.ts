/**
 * Continuous backup and point-in-time recovery for Coracle and etcd, using a directory or an S3
 * bucket.
 *
 * @packageDocumentation
 */
export type { ArchiveOptions } from './archive/open.ts'
export { BackupError, type BackupErrorCode, type Moment } from './base/error.ts'
export type { ApplyOptions } from './put-back/apply.ts'
export { planPutBack, type PutBack, type PutBackOptions } from './put-back/plan.ts'
export type { AffectedSchedule } from './put-back/schedules.ts'
export {
  type ArchiveReport,
  listBackups,
  type TimelineReport,
  verifyBackups,
  type VerifyOptions,
} from './restore/inspect.ts'
export { type BackupState, type BumpOptions, openBackup } from './restore/open-state.ts'
export type { MomentOptions, SourceOptions } from './restore/target.ts'
export type { BackupOptions } from './run/options.ts'
export { requestFullBackup } from './run/request-full.ts'
export { type RunningBackup, startBackup } from './run/start.ts'
