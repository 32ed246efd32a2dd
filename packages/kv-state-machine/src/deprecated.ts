/** Deprecated aliases, kept for backward compatibility. */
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

/**
 * Maps items in batches, yielding between them. For backward compatibility, `map` is not passed an
 * index.
 *
 * @deprecated Not part of the public API.
 */
export function mapped<Item, Result>(
  items: ArrayLike<Item>,
  map: (item: Item) => Result,
): Task<Result[]> {
  return mappedWithIndex(items, (item) => map(item))
}
