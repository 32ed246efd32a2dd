/**
 * A key-value state machine with etcd's semantics.
 *
 * @packageDocumentation
 */
import {
  type Cancellable,
  type MaybePromise,
  type Task,
  type TaskScheduler,
  taskScheduler,
} from './cooperative-tasks.ts'
import type { CooperativeKvStateMachine } from './mvcc/cooperative-state-machine.ts'

export type { KvStateMachine, KvStateMachineOptions } from './contract.ts'
export { kvStateMachine } from './state-machine.ts'
export {
  durableKvStateMachine,
  type DurableKvStateMachine,
  type DurableKvStateMachineOptions,
  type KvOnDisk,
} from './durable-state-machine.ts'
export {
  attributeCommand,
  decodeCommand,
  encodeCommand,
  identityOf,
  MAX_TXN_DEPTH,
  ownCommand,
} from './codec/command-codec.ts'
export { crc32c } from './codec/crc32c.ts'
export { encodeSnapshot } from './codec/snapshot.ts'
export type { KvChange, KvContents } from './contents.ts'
export type { Access } from './auth/auth-access.ts'
export type * from './auth/auth-types.ts'
export { ROOT } from './auth/auth-types.ts'
export {
  checkDeleteRange,
  type CheckOptions,
  checkPut,
  checkRange,
  checkTxn,
  type KvCheckCode,
} from './checks.ts'
export type { KvCounts } from './mvcc/counts.ts'
export type { KvHash } from './mvcc/hash.ts'
export {
  type EventLoop,
  finish,
  mapped,
  type Cancellable,
  type MaybePromise,
  type Task,
  type TaskScheduler,
  taskScheduler,
} from './cooperative-tasks.ts'
export { type Pairs, PairsGoneError } from './mvcc/read-views.ts'
export type {
  CooperativeKvStateMachine,
  RangeReading,
  TxnReading,
} from './mvcc/cooperative-state-machine.ts'
export type { LeaseObserver } from './lease/lease-commands.ts'
export type * from './types.ts'
export type * from './watch/watch.ts'
export type { KvWork, WorkObserver } from './work-observers.ts'

/** @deprecated Renamed to {@link Task}. */
export type Steps<Result> = Task<Result>
/** @deprecated Renamed to {@link MaybePromise}. */
export type Sooner<Result> = MaybePromise<Result>
/** @deprecated Renamed to {@link Cancellable}. */
export type Reader = Cancellable
/** @deprecated Renamed to {@link TaskScheduler}. */
export type Turnstile = TaskScheduler
/** @deprecated Renamed to {@link taskScheduler}. */
export const turnstile: typeof taskScheduler = taskScheduler
/** @deprecated Renamed to {@link CooperativeKvStateMachine}. */
export type KvInTurns = CooperativeKvStateMachine
