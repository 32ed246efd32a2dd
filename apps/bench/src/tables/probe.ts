import { setTimeout as sleep } from 'node:timers/promises'
import { CALLS, type Shop } from './calls.ts'

const MEAN_INTERVAL_MS = 30

export interface Probe {
  /** Includes failed operations. */
  readonly latenciesMs: Record<'get' | 'transfer', number[]>
  readonly errors: string[]
}

/**
 * Starts operations at random intervals, without waiting for earlier operations. Latency is measured
 * from the call, so it excludes the time that the caller itself waited for the event loop.
 */
export async function probe(shop: Shop, seconds: number): Promise<Probe> {
  const result: Probe = { latenciesMs: { get: [], transfer: [] }, errors: [] }
  const end = performance.now() + seconds * 1_000
  const time = async (call: 'get' | 'transfer'): Promise<void> => {
    const start = performance.now()
    await CALLS[call](shop, 0).catch((error: unknown) => result.errors.push(String(error)))
    result.latenciesMs[call].push(performance.now() - start)
  }
  const repeat = async (call: 'get' | 'transfer'): Promise<void> => {
    const started: Promise<void>[] = []
    while (performance.now() < end) {
      await sleep(Math.random() * 2 * MEAN_INTERVAL_MS)
      started.push(time(call))
    }
    await Promise.all(started)
  }
  await Promise.all([repeat('get'), repeat('transfer')])
  return result
}
