/** Runs the simulation for one seed on a worker thread. */
import type { Worker } from 'node:worker_threads'
import type { Report } from './report.ts'

/** Thrown when a worker thread crashes or times out before producing a report. */
export class SeedFailure extends Error {
  override readonly name = 'SeedFailure'
  /** The invariant name to show in the failure report. */
  readonly rule: 'no crash' | 'termination'

  constructor(seed: number, rule: SeedFailure['rule'], cause: unknown) {
    super(`the simulation of seed ${seed} failed`, { cause })
    this.rule = rule
  }
}

export interface Limits {
  /**
   * Time limit per seed, in milliseconds. Time that the thread spends waiting for a free CPU does
   * not count.
   */
  readonly timeoutMs: number
  /** Number of worker threads in this process. */
  readonly threads: number
}

/** Interval between timeout checks. */
const CHECK_MS = 1_000

/**
 * Runs the simulation for one seed. After a {@link SeedFailure}, the caller must terminate the
 * worker.
 */
export function runSeed(
  worker: Worker,
  seed: number,
  { timeoutMs, threads }: Limits,
): Promise<Report> {
  const cpuBefore = process.cpuUsage()
  const loopBefore = worker.performance.eventLoopUtilization()
  const spentMs = (): number => {
    const { user, system } = process.cpuUsage(cpuBefore)
    const { idle } = worker.performance.eventLoopUtilization(loopBefore)
    return (user + system) / 1_000 / threads + idle
  }
  return new Promise((resolve, reject) => {
    const end = (settle: () => void): void => {
      clearInterval(timer)
      worker.off('message', onReport).off('error', crash).off('exit', onExit)
      settle()
    }
    const fail = (rule: SeedFailure['rule'], cause: unknown): void =>
      end(() => reject(new SeedFailure(seed, rule, cause)))
    const onReport = (report: Report): void => end(() => resolve(report))
    const crash = (cause: unknown): void => fail('no crash', cause)
    const onExit = (code: number): void => crash(new Error(`the thread exited with code ${code}`))
    const late = new Error(`the simulation did not finish within ${timeoutMs / 1_000} s`)
    const check = (): void => {
      if (spentMs() >= timeoutMs) fail('termination', late)
    }
    const timer = setInterval(check, Math.min(timeoutMs, CHECK_MS))
    worker.on('message', onReport).on('error', crash).on('exit', onExit)
    worker.postMessage(seed)
  })
}
