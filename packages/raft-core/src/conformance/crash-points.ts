import { systemEnvironment } from '../environment.ts'
import { abandon } from './disk-bench.ts'

/**
 * Waits until it is time to simulate a crash. Resolves with true if the write completed in the
 * meantime.
 */
type CrashPoint = (writing: Promise<unknown> | undefined) => Promise<boolean>

const MICROTASKS = 40

/**
 * Yields progressively later crash points, until a write completes before the crash. Delays are
 * counted in microtasks and then event-loop iterations. They grow exponentially, so a few points
 * cover a write of any duration.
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
