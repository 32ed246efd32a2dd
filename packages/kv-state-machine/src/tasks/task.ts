import { BATCH_SIZE } from './batch-size.ts'

/**
 * A cooperatively scheduled task that yields after each batch of work. The caller can resume it
 * immediately or let other events run first.
 */
export type Task<Result> = Generator<void, Result, void>

/** A result that is returned synchronously when possible, and as a promise otherwise. */
export type MaybePromise<Result> = Result | Promise<Result>

/**
 * A task that may also wait for disk I/O. The caller chooses between blocking and asynchronous I/O.
 */
export type IoTask<Result> = Generator<Wait | void, Result, void>

/**
 * Starts an I/O operation for a task, returning a promise if it is asynchronous. Never throws or
 * rejects.
 */
export type Wait = () => MaybePromise<void>

/**
 * Waits for an I/O operation from inside a task. The scheduler calls `start` and resumes the task
 * when the operation completes. If the operation fails, the error is thrown inside the task.
 *
 * The synchronous scheduler never calls `start`, so the task must be able to fall back to a
 * blocking read.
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

/** The outcome of one batch: the task's result, pending I/O, or null if the task simply yielded. */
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

/**
 * Returns the task's result if it completes without yielding. Otherwise cancels the task and
 * returns null.
 */
export function tryWithoutYielding<Result extends object>(
  task: IoTask<Result | null>,
): Result | null {
  const step = task.next()
  if (step.done === true) return step.value
  task.return(null)
  return null
}

/** Wraps a task so that it yields only for disk I/O. */
export function* withoutPauses<Result>(task: IoTask<Result>): IoTask<Result> {
  for (;;) {
    const step = task.next()
    if (step.done === true) return step.value
    if (step.value !== undefined) yield step.value
  }
}

/** Whether a task should yield before processing the item at this index. */
export function isBatchEnd(at: number): boolean {
  return at % BATCH_SIZE === BATCH_SIZE - 1
}

/** Visits all items, yielding after each batch. */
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

/** A cancellation token. Once `cancelled` is true, the task stops and rejects. */
export interface Cancellable {
  readonly cancelled: boolean
  /**
   * Registers a callback to run once, when the request finishes. If this method is provided, the
   * files backing a large result are kept until then.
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
    // Run the task's `finally` blocks if it did not complete.
    task.return(undefined as Result)
  }
}

/** A task that yields once and does nothing else. */
export function* pause(): Task<void> {
  yield
}
