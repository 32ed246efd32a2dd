import { Worker } from 'node:worker_threads'
import type { Report } from './report.ts'
import type { Machine, StorageKind } from './arguments.ts'
import { runSeed } from './run-seed.ts'

/**
 * Time limit per seed, to catch infinite loops. Most seeds take under a second, and the slowest so
 * far took 82 s.
 */
const SEED_TIMEOUT_MS = 300_000

/**
 * A crashed server is never closed, so the real timers of its HTTP and gRPC servers keep its whole
 * simulation alive. A thread would eventually run out of memory.
 */
const SEEDS_PER_THREAD = 250

/** Options that apply to every simulation run. */
export interface SeedOptions {
  readonly machine: Machine
  /** Number of trace lines to keep. */
  readonly traceLines: number
  readonly storage: StorageKind | undefined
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
    for (let seed = next(); seed !== null;) {
      const worker = new Worker(new URL('worker.js', import.meta.url), { workerData: setting })
      try {
        for (let runs = 0; seed !== null && runs < SEEDS_PER_THREAD; runs++, seed = next())
          done(await runSeed(worker, seed, limits))
      } finally {
        await worker.terminate()
      }
    }
  }
  await Promise.all(Array.from({ length: workers }, work))
}
