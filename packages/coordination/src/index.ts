/**
 * Locks with fencing tokens, leader election and scheduled jobs, on etcd or Coracle.
 *
 * @packageDocumentation
 */
export { type Attempt, type Coordination, coordination, type Leader } from './coordination.ts'
export { type Grant, type Holder, LockLostError } from './grant.ts'
export type { CoordinationOptions, LeadOptions, LockOptions } from './options.ts'
export type { Run, ScheduledRun } from './run.ts'
export type { ScheduleOptions } from './schedule.ts'
export type { Missed, Timetable } from './ticks.ts'
