import { bindContext } from '@coracle/raft-core'
import { finish, type IoTask, type MaybePromise, type Pause, runBatch, type Task } from './task.ts'

/** Runs tasks round-robin on an event loop. */
export interface TaskScheduler {
  /**
   * Returns the result synchronously if the task finishes in its first batch. Rejects with the
   * error of the task.
   */
  run<Result>(task: Task<Result>): MaybePromise<Result>
}

/** Also runs tasks that wait for a disk. */
export interface IoScheduler extends TaskScheduler {
  run<Result>(task: IoTask<Result>): MaybePromise<Result>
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
export const synchronous: IoScheduler = { run: finish }

export function taskScheduler(loop: EventLoop): IoScheduler {
  /** Queued tasks: each call runs one batch and returns whether more remain. */
  const waiting: (() => boolean)[] = []
  let isTurnScheduled = false
  const scheduleTurn = (): void => {
    if (isTurnScheduled || waiting.length === 0) return
    isTurnScheduled = true
    loop.schedule(runTurn)
  }
  // A turn serves all tasks, not the one that has scheduled it.
  const runTurn = bindContext(() => {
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
          else end.then(enqueue, reject)
          return false
        }
        if (goOn(first)) enqueue()
      })
    },
  }
}
