import { Worker } from 'node:worker_threads'
import type { Report } from './report.ts'
import type { Machine } from './arguments.ts'
import { runSeed } from './run-seed.ts'

/** Most seeds take less than a second, and the slowest so far took 82 s: after this time, a seed is in a loop. */
const SEED_TIMEOUT_MS = 300_000

/** Options that all seeds share. */
export interface Setting {
  readonly machine: Machine
  /** The length of the trace to keep. */
  readonly traceLines: number
  readonly memoryStorage: boolean
  readonly memoryTransport: boolean
}

export interface Work {
  /** The next seed, or null if there is none. */
  readonly next: () => number | null
  readonly workers: number
  readonly setting: Setting
  readonly done: (report: Report) => void
}

/** Runs seeds on several threads. A thread that crashes or hangs ends the run. */
export async function runSeeds({ next, workers, setting, done }: Work): Promise<void> {
  const limits = { timeoutMs: SEED_TIMEOUT_MS, threads: workers }
  const work = async (): Promise<void> => {
    let seed = next()
    if (seed === null) return
    const worker = new Worker(new URL('worker.js', import.meta.url), { workerData: setting })
    try {
      for (; seed !== null; seed = next()) done(await runSeed(worker, seed, limits))
    } finally {
      await worker.terminate()
    }
  }
  await Promise.all(Array.from({ length: workers }, work))
}
