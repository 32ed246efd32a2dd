import { setTimeout as sleep } from 'node:timers/promises'

/** The polling timeout. It allows for a rolling update of five pods on an overloaded machine. */
const TIMEOUT_MS = 300_000

/** Retries `check` while it throws or returns false. */
export async function waitFor(condition: string, check: () => unknown): Promise<void> {
  const deadline = performance.now() + TIMEOUT_MS
  let cause: unknown
  while (performance.now() < deadline) {
    try {
      if ((await check()) !== false) return
    } catch (error) {
      cause = error
    }
    await sleep(500)
  }
  throw new Error(`timed out waiting until ${condition}`, { cause })
}
