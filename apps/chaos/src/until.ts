import { setTimeout } from 'node:timers/promises'
import { Violation } from './report.ts'

/** A condition was not met in time. */
export class WaitTimeout extends Error {
  override readonly name = 'WaitTimeout'
}

/** Upper bound for any wait on a healthy cluster, even on a slow machine. */
const TIMEOUT_MS = 60_000

/** Polls until the result is neither null nor false. Retries on any error except `Violation`. */
export async function until<Answer>(
  what: string,
  poll: () => Promise<Answer | null | false>,
  timeoutMs: number = TIMEOUT_MS,
): Promise<Answer> {
  const deadline = performance.now() + timeoutMs
  let why = 'the condition is false'
  for (;;) {
    try {
      const answer = await finishes(`a call that tells whether ${what}`, poll())
      if (answer !== null && answer !== false) return answer
    } catch (error) {
      if (error instanceof Violation) throw error
      why = error instanceof Error ? error.message : String(error)
    }
    if (performance.now() > deadline)
      throw new WaitTimeout(`timeout after ${timeoutMs / 1000} s, waiting until ${what}: ${why}`)
    await setTimeout(100)
  }
}

/** Waits for `work`, rejecting with a `Violation` on timeout. Use only while no fault is active. */
export async function finishes<Result>(what: string, work: Promise<Result>): Promise<Result> {
  const finished = new AbortController()
  const overdue = async (): Promise<never> => {
    await setTimeout(TIMEOUT_MS, null, { signal: finished.signal })
    throw new Violation(
      'every call and watch finishes',
      `${what} still runs after ${TIMEOUT_MS / 1000} s`,
    )
  }
  return await Promise.race([work, overdue()]).finally(() => finished.abort())
}
