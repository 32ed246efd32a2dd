import { BATCH_SIZE } from './batch-size.ts'

/**
 * Cooperative scheduling: a task that would block the event loop yields after each batch. The
 * caller either continues immediately or lets other events run first.
 */
export type Task<Result> = Generator<void, Result, void>

/** A task that finishes in its first batch has a synchronous result. */
export type MaybePromise<Result> = Result | Promise<Result>

/** A task waits for a disk. */
class Wait {
  readonly start: () => MaybePromise<void>

  constructor(start: () => MaybePromise<void>) {
    this.start = start
  }
}

/**
 * Lets the caller call `start`, and wait for it if it takes long. A caller that cannot wait does not
 * call it: then the task must read synchronously.
 */
export function* waitFor(start: () => MaybePromise<void>): Task<void> {
  // The released type of a task says that it yields nothing.
  yield new Wait(start) as unknown as undefined
}

/** The end of a task, or what it waits for; null if only its batch has ended. */
export type Pause<Result> = { readonly result: Result } | Promise<void> | null

/** Runs the next batch of a task. */
export function runBatch<Result>(task: Task<Result>): Pause<Result> {
  for (;;) {
    const step = task.next()
    if (step.done === true) return { result: step.value }
    const wait: unknown = step.value
    if (!(wait instanceof Wait)) return null
    const started = wait.start()
    if (started instanceof Promise) return started
  }
}

/** Runs a task to completion without interruption. */
export function finish<Result>(task: Task<Result>): Result {
  for (;;) {
    const step = task.next()
    if (step.done === true) return step.value
  }
}

/** Visits all items, with a yield after each batch. */
export function* forEach<Item>(
  items: ArrayLike<Item>,
  visit: (item: Item, at: number) => void,
): Task<void> {
  for (let at = 0; at < items.length; at++) {
    if (at % BATCH_SIZE === BATCH_SIZE - 1) yield
    visit(items[at] as Item, at)
  }
}

export function* mapped<Item, Result>(
  items: ArrayLike<Item>,
  map: (item: Item) => Result,
): Task<Result[]> {
  const results: Result[] = []
  yield* forEach(items, (item) => results.push(map(item)))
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
}

export function* untilCancelled<Result>(
  task: Task<Result>,
  cancellable: Cancellable,
): Task<Result> {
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

/** Runs tasks round-robin on an event loop. */
export interface TaskScheduler {
  /**
   * Returns the result synchronously if the task finishes in its first batch. Rejects with the
   * error of the task.
   */
  run<Result>(task: Task<Result>): MaybePromise<Result>
}

/** The part of raft-core's environment that schedules callbacks. */
export interface EventLoop {
  /** Runs `turn` once, after the events that are already queued. */
  schedule(turn: () => void): void
  /** In milliseconds. */
  now(): number
}

/** Time slice of a turn: it ends after the batch that exceeds it, */
const TURN_MS = 1
/** or after this many batches, because in a simulation no time passes during execution. */
const BATCHES_PER_TURN = 50

/** Runs every task to completion, for callers without an event loop to share. */
export const synchronous: TaskScheduler = { run: finish }

export function taskScheduler(loop: EventLoop): TaskScheduler {
  /** Queued tasks: each call runs one batch and returns whether more remain. */
  const waiting: (() => boolean)[] = []
  let isTurnScheduled = false
  const scheduleTurn = (): void => {
    if (isTurnScheduled || waiting.length === 0) return
    isTurnScheduled = true
    loop.schedule(runTurn)
  }
  const runTurn = (): void => {
    isTurnScheduled = false
    const first = waiting.shift()
    if (first === undefined) return
    const end = loop.now() + TURN_MS
    let hasMore = true
    for (let left = BATCHES_PER_TURN; hasMore && left > 0; left--) {
      hasMore = first()
      if (loop.now() >= end) break
    }
    if (hasMore) waiting.push(first)
    scheduleTurn()
  }
  return {
    run<Result>(task: Task<Result>) {
      const first = runBatch(task)
      if (first !== null && 'result' in first) return first.result
      return new Promise<Result>((resolve, reject) => {
        const enqueue = (): void => {
          waiting.push(next)
          scheduleTurn()
        }
        // The error is thrown where the task waits, so that it releases what it holds.
        const fail = (error: unknown): void => {
          try {
            task.throw(error)
          } catch (thrown) {
            reject(thrown)
          }
        }
        const next = (): boolean => {
          try {
            return goOn(runBatch(task))
          } catch (error) {
            reject(error)
            return false
          }
        }
        /** Returns whether the task stays in the queue. */
        const goOn = (end: Pause<Result>): boolean => {
          if (end === null) return true
          if ('result' in end) resolve(end.result)
          else end.then(enqueue, fail)
          return false
        }
        if (goOn(first)) enqueue()
      })
    },
  }
}
