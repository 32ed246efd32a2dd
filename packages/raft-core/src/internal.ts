/**
 * Helpers for the other Coracle packages. They can change in any minor release.
 *
 * @internal
 * @packageDocumentation
 */

// Timers and cancellation
export { bindContext } from './async-context.ts'
export { capDelay, runAfter } from './environment.ts'
export { AbortScope, nextTurn, onAbort, sleep, unlessAborted } from './waiting.ts'

// Running or imitating a node
export type { UnloadContext } from './contracts/group-context.ts'
export { ApplyMonitor, noteRestored } from './contracts/state-machine-mistakes.ts'
export { recognizeCopies } from './package-instances.ts'
export { checkResults, withEntries } from './node/applier.ts'
export { checkStateMachine, checkWaiting, warnUnknownCallOptions } from './node/arguments.ts'
export { awaitReplay } from './node/await-replay.ts'
export { START_OPTIONS } from './node/node.ts'
export { nodeWarnings } from './node/warnings/node-warnings.ts'
export { leadsIn } from './node/run-while-leader.ts'
export { stoppedStatus } from './node/status.ts'
export { Watchers } from './node/watchers.ts'

// Metrics
export { metricsFrom } from './node/metrics/metric.ts'
export { statusMetrics } from './node/metrics/status-metrics.ts'

// Inspecting and recovering the data of a stopped node
export { findBackupKind, wrongBackupError } from './node/backup/backup-kind.ts'
export { importSnapshot } from './node/offline/bootstrap-from-state.ts'
export { commitFirstCommands } from './node/offline/first-commands.ts'
export { inspectState } from './node/snapshots/inspect-state.ts'
export {
  checkStateOwner,
  findMissingSafeguard,
  INCOMPLETE_COPY,
  mayBeSameCluster,
} from './node/startup/owner.ts'
export {
  findRejection,
  NODE_ADVICE,
  type RejectionAdvice,
  rejectionOf,
  RejectionRecord,
  withoutRejection,
} from './node/startup/rejection.ts'
export { RESTORE_OPTIONS } from './node/backup/restore.ts'
export { checkBumps, counterAt, raise, raiseTo } from './node/offline/raise.ts'
export { RECOVERY_TERM_STEP } from './types.ts'
export { loadSyncPoint } from './node/snapshots/sync-point.ts'

// Storage adapters
export {
  cleanupError,
  corruptionError,
  foreignFileError,
  isFileOfVolume,
  lostDataError,
  missingSnapshotError,
  newerFormatError,
} from './contracts/data-directory.ts'
export {
  checkSpaceForCompaction,
  checkSpaceForSnapshot,
  isDiskFull,
  isDiskLow,
} from './contracts/disk-space.ts'
export { hasErrorCode } from './contracts/error-codes.ts'
export type { CatalogEntry, GroupCatalog } from './contracts/group-catalog.ts'
export { abstractSocketPath } from './storage/abstract-socket.ts'
export { retryWhileBusy } from './storage/busy-file.ts'
export { directoryBytes, fsyncDirectory, fsyncPath } from './storage/directory.ts'
export {
  readSnapshotChecksum,
  readSnapshotFile,
  snapshotFileSize,
  SnapshotFileWriter,
} from './storage/snapshot-file.ts'
export {
  type SnapshotDraft,
  SnapshotManager,
  type SnapshotMedium,
} from './storage/snapshot-manager.ts'
export { checkGroupName } from './shared-transport/packets.ts'
export { isLoopback } from './transport/exposure.ts'
