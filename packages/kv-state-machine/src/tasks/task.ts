import { BATCH_SIZE } from './batch-size.ts'

/**
 * Cooperative scheduling: a task that would block the event loop yields after each batch. The
 * caller either continues immediately or lets other events run first.
 */
export type Task<Result> = Generator<void, Result, void>

/** A task that finishes in its first batch has a synchronous result. */
export type MaybePromise<Result> = Result | Promise<Result>

/** A task that may also wait for a disk. Whoever runs it decides whether that blocks. */
export type IoTask<Result> = Generator<Wait | void, Result, void>

/** Starts what a task waits for. Returns a promise if that takes long. Never throws or rejects. */
export type Wait = () => MaybePromise<void>

/**
 * Lets the caller call `start`, and wait for it if it takes long. A caller that cannot wait does not
 * call it: then the task must read synchronously. An error of `start` is thrown in the task, so that
 * it releases what it holds.
 */
export function* waitFor(start: () => MaybePromise<void>): IoTask<void> {
  const errors: unknown[] = []
  const fail = (error: unknown): void => {
    errors.push(error)
  }
  yield () => {
    try {
      const started = start()
      return started instanceof Promise ? started.catch(fail) : started
    } catch (error) {
      return fail(error)
    }
  }
  if (errors.length > 0) throw errors[0]
}

/** The end of a task, or what it waits for; null if only its batch has ended. */
export type Pause<Result> = { readonly result: Result } | Promise<void> | null

/** Runs the next batch of a task. */
export function runBatch<Result>(task: IoTask<Result>): Pause<Result> {
  for (;;) {
    const step = task.next()
    if (step.done === true) return { result: step.value }
    if (step.value === undefined) return null
    const started = step.value()
    if (started instanceof Promise) return started
  }
}

/** Runs a task to completion without interruption. */
export function finish<Result>(task: IoTask<Result>): Result {
  for (;;) {
    const step = task.next()
    if (step.done === true) return step.value
  }
}

/** Runs a task only if it ends in its first batch, without a disk. Otherwise ends it and returns null. */
export function tryAtOnce<Result extends object>(task: IoTask<Result | null>): Result | null {
  const step = task.next()
  if (step.done === true) return step.value
  task.return(null)
  return null
}

/** The same task in one batch: it is interrupted only while it waits for a disk. */
export function* withoutPauses<Result>(task: IoTask<Result>): IoTask<Result> {
  for (;;) {
    const step = task.next()
    if (step.done === true) return step.value
    if (step.value !== undefined) yield step.value
  }
}

/** Whether a task yields before the item with this index. */
export function isBatchEnd(at: number): boolean {
  return at % BATCH_SIZE === BATCH_SIZE - 1
}

/** Visits all items, with a yield after each batch. */
export function* forEach<Item>(
  items: ArrayLike<Item>,
  visit: (item: Item, at: number) => void,
): Task<void> {
  for (let at = 0; at < items.length; at++) {
    if (isBatchEnd(at)) yield
    visit(items[at] as Item, at)
  }
}

export function* mapped<Item, Result>(
  items: ArrayLike<Item>,
  map: (item: Item, at: number) => Result,
): Task<Result[]> {
  const results: Result[] = []
  yield* forEach(items, (item, at) => results.push(map(item, at)))
  return results
}

export function* filtered<Item>(
  items: ArrayLike<Item>,
  keeps: (item: Item, at: number) => boolean,
): Task<Item[]> {
  const kept: Item[] = []
  yield* forEach(items, (item, at) => {
    if (keeps(item, at)) kept.push(item)
  })
  return kept
}

/** Cancels a task: once `cancelled` is true, the task ends and rejects. */
export interface Cancellable {
  readonly cancelled: boolean
  /**
   * Calls `listener` once, when the caller no longer reads the result. If this is given, the files of
   * a long result stay pinned until then.
   */
  onceOver?(listener: () => void): void
}

export function* untilCancelled<Result>(
  task: IoTask<Result>,
  cancellable: Cancellable,
): IoTask<Result> {
  try {
    for (;;) {
      const step = task.next()
      if (step.done === true) return step.value
      yield step.value
      if (cancellable.cancelled) throw new Error('the request was cancelled')
    }
  } finally {
    // Releases what a task holds that did not end.
    task.return(undefined as Result)
  }
}

/** A task that only yields once to other events. */
export function* pause(): Task<void> {
  yield
}
