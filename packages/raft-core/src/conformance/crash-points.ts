import { systemEnvironment } from '../environment.ts'
import { abandon } from './disk-bench.ts'

/**
 * Waits until it is time to simulate a crash. Resolves with true if the write completed in the
 * meantime.
 */
type CrashPoint = (writing: Promise<unknown> | undefined) => Promise<boolean>

const MICROTASKS = 40

/**
 * Yields increasing delays between the start of a write and a simulated crash. Stops once a write
 * completes before the crash. The delays grow exponentially, first in microtasks and then in
 * event-loop iterations.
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
