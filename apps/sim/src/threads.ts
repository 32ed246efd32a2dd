import { Worker } from 'node:worker_threads'
import type { Report } from './report.ts'
import type { Machine } from './arguments.ts'
import { runSeed } from './run-seed.ts'

/**
 * Time limit per seed, to catch infinite loops. Most seeds take under a second, and the slowest so
 * far took 82 s.
 */
const SEED_TIMEOUT_MS = 300_000

/** Options that apply to every simulation run. */
export interface SeedOptions {
  readonly machine: Machine
  /** Number of trace lines to keep. */
  readonly traceLines: number
  readonly memoryStorage: boolean
  readonly memoryTransport: boolean
}

export interface Work {
  /** Returns the next seed, or null if there are no more seeds. */
  readonly next: () => number | null
  readonly workers: number
  readonly setting: SeedOptions
  readonly done: (report: Report) => void
}

/** Runs seeds on worker threads. Rejects if a worker crashes or hangs. */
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
