/**
 * A key-value state machine with etcd's semantics.
 *
 * @packageDocumentation
 */
export { startKvStore } from './store/kv-store.ts'
export type * from './store/contract.ts'
export { KvError } from './store/kv-error.ts'
export { bumpRevision, type BumpRevisionOptions } from './recovery/bump-revision.ts'
export type { AutoCompaction } from './maintenance/compaction-policy.ts'
export type { CommandInit } from './commands/inits.ts'
export type { KvStateMachine, KvStateMachineOptions } from './machine/contract.ts'
export { kvStateMachine } from './machine/state-machine.ts'
export {
  durableKvStateMachine,
  type DurableKvStateMachine,
  type DurableKvStateMachineOptions,
  type KvOnDisk,
} from './machine/durable-state-machine.ts'
export {
  attributeCommand,
  decodeCommand,
  encodeCommand,
  identityOf,
  ownCommand,
} from './commands/command-codec.ts'
export { MAX_TXN_DEPTH } from './commands/arguments.ts'
export {
  type KvSalvage,
  type KvSalvageOptions,
  type SalvagedLog,
  salvageKvState,
} from './salvage/salvage.ts'
export { crc32c } from './bytes/crc32c.ts'
export { decodeSnapshot } from './snapshot/decode-snapshot.ts'
export { encodeSnapshot } from './snapshot/snapshot-codec.ts'
export type { KvChange, KvContents } from './snapshot/contents.ts'
export type { Access } from './auth/auth-access.ts'
export type * from './commands/auth-types.ts'
export { ROOT } from './commands/auth-types.ts'
export {
  checkDeleteRange,
  type CheckOptions,
  checkPut,
  checkRange,
  checkTxn,
  checkTxnInBatches,
  type KvCheckCode,
} from './commands/checks.ts'
export type { KvCounts } from './engine/mvcc/counts.ts'
export type { KvHash } from './snapshot/hash.ts'
export {
  type Cancellable,
  finish,
  type IoTask,
  type MaybePromise,
  type Task,
  type Wait,
  waitFor,
} from './tasks/task.ts'
export {
  type EventLoop,
  type IoScheduler,
  type TaskScheduler,
  taskScheduler,
} from './tasks/scheduler.ts'
export {
  isPlanned,
  type PairBatch,
  type Pairs,
  PairsGoneError,
  type PlannedPairs,
} from './engine/pairs.ts'
export type * from './engine/files/disk-health.ts'
export type {
  CooperativeKvStateMachine,
  RangeReading,
  TxnReading,
} from './machine/cooperative-state-machine.ts'
export {
  encodeFollowCommand,
  encodeMigrationCommand,
  type MigrationReplay,
  type MigrationTransition,
} from './migration/migration-codec.ts'
export { FROM_ETCD, MIGRATION_RECORDS } from './cluster/record-codec.ts'
export type { Migration, MigrationPhase } from './cluster/records.ts'
export { isFromEtcd } from './migration/from-etcd.ts'
export { isFollowing, isLeaseHeld, migrationOf } from './migration/migration-state.ts'
export type { LeaseObserver } from './lease/lease-commands.ts'
export type * from './commands/types.ts'
export type * from './watch/watch.ts'
export type { KvWork, WorkObserver } from './machine/work-observers.ts'

export * from './deprecated.ts'
export type {
  KvDeletion,
  KvInspection,
  KvUsage,
  KvUsageByChild,
  KvVersion,
} from './kv/inspection.ts'
export type { Lookup } from './kv/lookup.ts'
export type { DecodedPair } from './kv/text-lookup.ts'
