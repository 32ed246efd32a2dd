import { setTimeout as sleep } from 'node:timers/promises'

/** Long enough for a rolling update of five pods on an overloaded machine. */
const TIMEOUT_MS = 300_000

/** Retries `check` until it neither throws nor returns false. */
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
