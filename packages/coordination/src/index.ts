/**
 * Locks with fencing tokens, leader election and scheduled jobs, on etcd, a Coracle server or a
 * `KvStore`.
 *
 * @packageDocumentation
 */
export { type Attempt, type Coordination, coordination } from './coordination.ts'
export { type Grant, type Holder, LockLostError } from './grant.ts'
export { type Leader, type ObservedLeader, observeLeader } from './leader.ts'
export type {
  CoordinationOptions,
  LeadOptions,
  LockOptions,
  ObserveOptions,
  RegisterOptions,
} from './options.ts'
export { register } from './register.ts'
export type { Run, ScheduledRun } from './run.ts'
export type { ScheduleOptions } from './schedule.ts'
export type { KeyCondition, LocalStore } from './store.ts'
export type { Missed, Timetable } from './ticks.ts'
