import { bindContext } from '@coracle/raft-core/internal'
import { finish, type IoTask, type MaybePromise, type Pause, runBatch, type Task } from './task.ts'

/** Runs tasks round-robin on an event loop. */
export interface TaskScheduler {
  /**
   * Runs a task, propagating its errors. Returns synchronously if the task finishes in its first
   * batch.
   */
  run<Result>(task: Task<Result>): MaybePromise<Result>
}

/** A scheduler that also supports tasks that wait for disk I/O. */
export interface IoScheduler extends TaskScheduler {
  run<Result>(task: IoTask<Result>): MaybePromise<Result>
}

/** The scheduling subset of raft-core's `Environment`. */
export interface EventLoop {
  /** Runs the callback once, in a later event-loop iteration. */
  schedule(turn: () => void): void
  /** Returns the current time in milliseconds. */
  now(): number
}

/**
 * How long a task may run before it yields to the event loop. The elapsed time is checked after
 * each batch.
 */
const TIME_SLICE_MS = 1
/**
 * Maximum batches per time slice. Needed in simulations, where the clock does not advance during
 * execution.
 */
const BATCHES_PER_SLICE = 50

/** A scheduler that runs each task to completion without yielding. */
export const synchronous: IoScheduler = { run: finish }

/** Runs one batch of a task now, and one in each later iteration. Nothing waits for its end. */
export function runInBackground(loop: EventLoop, task: Task<void>): void {
  if (task.next().done !== true) loop.schedule(() => runInBackground(loop, task))
}

export function taskScheduler(loop: EventLoop): IoScheduler {
  /**
   * The run queue. Each function runs one batch of a task, and returns true if the task has more
   * batches.
   */
  const waiting: (() => boolean)[] = []
  let isTurnScheduled = false
  const scheduleTurn = (): void => {
    if (isTurnScheduled || waiting.length === 0) return
    isTurnScheduled = true
    loop.schedule(runTurn)
  }
  // Do not inherit the async context of whichever task scheduled this callback.
  const runTurn = bindContext(() => {
    isTurnScheduled = false
    const first = waiting.shift()
    if (first === undefined) return
    const end = loop.now() + TIME_SLICE_MS
    let hasMore = true
    for (let left = BATCHES_PER_SLICE; hasMore && left > 0; left--) {
      hasMore = first()
      if (loop.now() >= end) break
    }
    if (hasMore) waiting.push(first)
    scheduleTurn()
  })
  return {
    run<Result>(task: IoTask<Result>) {
      const first = runBatch(task)
      if (first !== null && 'result' in first) return first.result
      return new Promise<Result>((resolve, reject) => {
        const enqueue = (): void => {
          waiting.push(next)
          scheduleTurn()
        }
        const next = (): boolean => {
          try {
            return handleOutcome(runBatch(task))
          } catch (error) {
            reject(error)
            return false
          }
        }
        /** Returns whether the task stays in the queue. */
        const handleOutcome = (end: Pause<Result>): boolean => {
          if (end === null) return true
          if ('result' in end) resolve(end.result)
          else end.then(enqueue, reject)
          return false
        }
        if (handleOutcome(first)) enqueue()
      })
    },
  }
}
