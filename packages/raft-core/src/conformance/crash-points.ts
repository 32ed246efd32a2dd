import { systemEnvironment } from '../platform/environment.ts'
import { abandon } from './disk-bench.ts'

/**
 * Waits for the point at which the test should simulate a crash. Resolves with true if the write
 * finished before that point.
 */
type CrashPoint = (writing: Promise<unknown> | undefined) => Promise<boolean>

const MICROTASKS = 40

/**
 * Generates increasing delays after which a test crashes a write, to check that the write is
 * atomic. The delays are counted in microtasks at first, then in event-loop iterations. Stops once
 * a delay is long enough for the write to finish.
 */
export function* crashPoints(isQuick: boolean = false): Generator<CrashPoint> {
  const { schedule } = systemEnvironment()
  const growth = isQuick ? 6 : 1 / 2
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
    for (let steps = 0; steps <= limit; steps += 1 + Math.floor(steps * growth)) {
      yield after(steps, step)
      if (isComplete) return
    }
}
