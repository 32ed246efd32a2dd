/** Names of earlier releases. */
import type { CooperativeKvStateMachine } from './machine/cooperative-state-machine.ts'
import { type TaskScheduler, taskScheduler } from './tasks/scheduler.ts'
import {
  type Cancellable,
  mapped as mappedWithIndex,
  type MaybePromise,
  type Task,
} from './tasks/task.ts'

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

/** Maps all items, with a yield after each batch. As released, `map` gets no index. */
export function mapped<Item, Result>(
  items: ArrayLike<Item>,
  map: (item: Item) => Result,
): Task<Result[]> {
  return mappedWithIndex(items, (item) => map(item))
}
