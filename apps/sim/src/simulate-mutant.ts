/** Runs consecutive seeds against a mutant until an invariant is violated. */
import { Worker } from 'node:worker_threads'
import { runSeed, SeedFailure, type Limits } from './run-seed.ts'
import type { Mutant, Mutation } from './mutant.ts'

export interface MutationResult {
  readonly mutation: Mutation
  /**
   * The first failing seed and the invariant that it violated, or null if no seed detected the bug.
   */
  readonly found: { readonly seed: number; readonly rule: string } | null
  /** How many seeds were run. */
  readonly seeds: number
  readonly seconds: number
}

/**
 * Time limit per seed. A mutant that exceeds it is assumed to be in an infinite loop, and counts as
 * killed.
 */
const SEED_TIMEOUT_MS = 120_000

export async function simulateMutant(
  mutation: Mutation,
  { worker }: Mutant,
  {
    from = 1,
    seeds,
    workers,
  }: { readonly from?: number; readonly seeds: number; readonly workers: number },
): Promise<MutationResult> {
  const startedAt = performance.now()
  let next = from
  const limits = { timeoutMs: SEED_TIMEOUT_MS, threads: workers }
  const failures: { readonly seed: number; readonly rule: string }[] = []
  const work = async (): Promise<void> => {
    const thread = new Worker(worker, { workerData: { machine: mutation.machine, traceLines: 0 } })
    try {
      while (failures.length === 0 && next < from + seeds) {
        const seed = next
        next += 1
        const rule = await violationOf(thread, seed, limits)
        if (rule !== null) failures.push({ seed, rule })
      }
    } finally {
      await thread.terminate()
    }
  }
  await Promise.all(Array.from({ length: workers }, work))
  const seconds = (performance.now() - startedAt) / 1000
  // Report the lowest failing seed, regardless of completion order.
  const [found = null] = failures.sort((a, b) => a.seed - b.seed)
  return { mutation, found, seeds: next - from, seconds }
}

/**
 * Runs one seed and returns the name of the violated invariant, or null if the run passed. A worker
 * crash counts as a violation.
 */
async function violationOf(thread: Worker, seed: number, limits: Limits): Promise<string | null> {
  try {
    const { violation } = await runSeed(thread, seed, limits)
    return violation?.property ?? null
  } catch (error) {
    if (error instanceof SeedFailure) return error.rule
    throw error
  }
}
