import { systemEnvironment } from '../environment.ts'
import { abandon } from './disk-bench.ts'

/**
 * Waits for the point at which the test should simulate a crash. Resolves with true if the write
 * finished before that point.
 */
type CrashPoint = (writing: Promise<unknown> | undefined) => Promise<boolean>

const MICROTASKS = 40

/**
 * Generates crash points for testing that a write is atomic. Each crash point waits longer after
 * the start of the write than the previous one, first in microtasks and then in event-loop
 * iterations. The sequence ends once the write finishes before the crash point.
 */
export function* crashPoints(): Generator<CrashPoint> {
  const { schedule } = systemEnvironment()
  let isComplete = false
  const after =
    (steps: number, step: () => Promise<void>): CrashPoint =>
    async (writing) => {
      const write = { isPending: writing !== undefined }
      const settle = (): boolean => (write.isPending = false)
      abandon(writing?.then(settle, settle))
      for (let left = steps; left > 0 && write.isPending; left--) await step()
      isComplete = !write.isPending
      if (isComplete) await writing
      return isComplete
    }
  for (const [limit, step] of [
    [MICROTASKS, () => Promise.resolve()],
    [Infinity, () => new Promise<void>((resolve) => schedule(resolve))],
  ] as const)
    for (let steps = 0; steps <= limit; steps += 1 + Math.floor(steps / 2)) {
      yield after(steps, step)
      if (isComplete) return
    }
}
