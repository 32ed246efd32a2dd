/**
 * Typed replicated state, with exactly-once commands, timers and rolling upgrades.
 *
 * @packageDocumentation
 */
export {
  type BackupInfo,
  type BackupSource,
  formatMetrics,
  type Health,
  type Leadership,
  recoverMember,
  type RestoreOptions,
  saveBackup,
  toMetrics,
} from '@coracle/cluster'
export type { CallOptions, Calls } from './calls.ts'
export { ReplicaError, type ReplicaErrorCode } from './errors.ts'
export {
  type Checked,
  type Commands,
  type Context,
  defineMachine,
  type Machine,
  type Timers,
  type Upgrade,
} from './machine.ts'
export type { ReplicaLimits, ReplicaOptions } from './options.ts'
export type { Alarm } from './local/alarms.ts'
export type {
  CommandsIn,
  LocalStatus,
  MemberStatus,
  Replica,
  ReplicaStatus,
  SelectOptions,
  StateIn,
} from './replica/replica.ts'
export { readBackup, restoreBackup } from './replica/backups.ts'
export { startReplica } from './replica/start-replica.ts'
export type { Schema, SchemaResult } from './schema.ts'
export { type TestOptions, testReplicas, type TestReplicas } from './testing/test-replicas.ts'
