import { setTimeout } from 'node:timers/promises'

/**
 * Must be shorter than the test timeout, so that a stuck test reports which condition it was
 * waiting for.
 */
const TIMEOUT_MS = 50_000
const MAX_INTERVAL_MS = 20

type Ask<Value> = () => Value | null | false | Promise<Value | null | false>

export interface Waiting {
  /**
   * Polls a callback until it returns a value other than null or false. The optional `what`
   * argument describes the condition in the timeout error.
   */
  readonly until: <Value>(
    ...args: [ask: Ask<Value>] | [what: string, ask: Ask<Value>]
  ) => Promise<Value>
  /** Retries a check until it passes. Rejects with the last error on timeout. */
  readonly eventually: <Value>(check: () => Value | Promise<Value>) => Promise<Value>
}

export function waitingOn(clock: { now(): number; sleep(ms: number): Promise<void> }): Waiting {
  const until: Waiting['until'] = async (...args) => {
    const [what, ask] = args.length === 1 ? [String(args[0]), args[0]] : args
    const deadline = clock.now() + TIMEOUT_MS
    for (let polls = 1; clock.now() < deadline; polls++) {
      const answer = await ask()
      if (answer !== null && answer !== false) return answer
      await clock.sleep(Math.min(polls, MAX_INTERVAL_MS))
    }
    throw new Error(`timed out waiting until ${what}`)
  }
  const eventually: Waiting['eventually'] = async (check) => {
    let failure: unknown
    const passed = until(async () => {
      try {
        return { value: await check() }
      } catch (error) {
        failure = error
        return null
      }
    })
    return (await passed.catch(() => Promise.reject(failure))).value
  }
  return { until, eventually }
}

const inRealTime = waitingOn({ now: () => performance.now(), sleep: setTimeout })

export const until: Waiting['until'] = inRealTime.until
export const eventually: Waiting['eventually'] = inRealTime.eventually
