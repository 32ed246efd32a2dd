import { setTimeout } from 'node:timers/promises'

/** Shorter than a patient test, so that the error names what did not happen. */
const TIMEOUT_MS = 50_000
const MAX_INTERVAL_MS = 20

type Ask<Value> = () => Value | null | false | Promise<Value | null | false>

/** Polls until the answer is neither null nor false. The condition in words may come first. */
export async function until<Value>(
  ...args: [ask: Ask<Value>] | [what: string, ask: Ask<Value>]
): Promise<Value> {
  const [what, ask] = args.length === 1 ? [String(args[0]), args[0]] : args
  const deadline = performance.now() + TIMEOUT_MS
  for (let polls = 1; performance.now() < deadline; polls++) {
    const answer = await ask()
    if (answer !== null && answer !== false) return answer
    await setTimeout(Math.min(polls, MAX_INTERVAL_MS))
  }
  throw new Error(`timed out waiting until ${what}`)
}

/** Repeats a check until it does not throw. After the timeout, rejects with its last error. */
export async function eventually<Value>(check: () => Value | Promise<Value>): Promise<Value> {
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
