import { bindContext } from '../platform/async-context.ts'
import { type Environment, runAfter } from '../platform/environment.ts'

/**
 * Returns an environment in which all timers with the same interval fire together, and all scheduled
 * callbacks share one event-loop task. The nodes then send their heartbeats, and write, in one batch.
 */
export function shareEnvironment(base: Environment): Environment {
  const timers = new Map<number, { readonly beats: Set<() => void>; readonly stop: () => void }>()
  let scheduled: (() => void)[] = []

  /** Rethrows an exception in a task of its own, so that the other groups' callbacks still run. */
  function isolate(callback: () => void): void {
    try {
      callback()
    } catch (error) {
      base.schedule(() => {
        throw error
      })
    }
  }

  function startTimer(intervalMs: number): NonNullable<ReturnType<typeof timers.get>> {
    const beats = new Set<() => void>()
    const stop = base.every(intervalMs, () => {
      for (const beat of Array.from(beats)) if (beats.has(beat)) isolate(beat)
    })
    timers.set(intervalMs, { beats, stop })
    return { beats, stop }
  }

  function runScheduled(): void {
    const due = scheduled
    scheduled = []
    for (const callback of due) isolate(callback)
  }

  return {
    now: () => base.now(),
    random: () => base.random(),
    ...(base.timeOfDay && { timeOfDay: base.timeOfDay.bind(base) }),
    schedule(callback) {
      if (scheduled.push(callback) === 1) base.schedule(runScheduled)
    },
    every(intervalMs, callback) {
      const { beats, stop } = timers.get(intervalMs) ?? startTimer(intervalMs)
      const beat = bindContext(callback)
      beats.add(beat)
      return () => {
        if (!beats.delete(beat) || beats.size > 0) return
        stop()
        timers.delete(intervalMs)
      }
    },
    // A shared timer may fire early the first time, which a one-shot timer must not.
    after: (delayMs, callback) => runAfter(base, delayMs, callback),
  }
}
