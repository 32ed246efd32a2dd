/** Slows down a member's state machines, and overloads them. */
import { setTimeout } from 'node:timers/promises'
import type { KvStateMachine, RunningKvStore } from '@coracle/kv-state-machine'

/** The time that each command takes in the overload phase. */
export const OVERLOAD_COMMAND_MS = 5
const REQUEST_TIMEOUT_MS = 7_000
const OVERLOAD_MS = 60_000
const RETRY_MS = 1_000
/** The minimum throughput under overload, as a share of the throughput with 64 writers. */
const MIN_SUCCESS_SHARE = 1 / 2

let commandMs = 0

/** Applies to all state machines of this process. */
export function setCommandMs(ms: number): void {
  commandMs = ms
}

export function withDelay<Machine extends KvStateMachine>(machine: Machine): Machine {
  const cooperative = machine.cooperative.bind(machine)
  machine.cooperative = (...args) => {
    const inner = cooperative(...args)
    const apply = inner.apply.bind(inner)
    inner.apply = (commands) =>
      commandMs === 0
        ? apply(commands)
        : setTimeout(commands.length * commandMs).then(() => apply(commands))
    return inner
  }
  return machine
}

/**
 * Runs ten times as many writers as can be served within the request timeout, and describes the
 * result.
 */
export async function overload(kv: RunningKvStore): Promise<string> {
  const usual = await measureWrites(kv, 64, REQUEST_TIMEOUT_MS)
  const writers = (10 * REQUEST_TIMEOUT_MS) / OVERLOAD_COMMAND_MS
  const rate = await measureWrites(kv, writers, OVERLOAD_MS)
  const result = `${rate} successful writes per second with ${writers} writers, and ${usual} with 64`
  if (rate < MIN_SUCCESS_SHARE * usual) throw new Error(`only ${result}`)
  return result
}

async function measureWrites(kv: RunningKvStore, writers: number, ms: number): Promise<number> {
  const endMs = performance.now() + ms
  let successes = 0
  const write = async (key: string): Promise<void> => {
    while (performance.now() < endMs)
      await kv.put(key, 'value').then(
        () => (successes += performance.now() < endMs ? 1 : 0),
        () => setTimeout(RETRY_MS),
      )
  }
  await Promise.all(Array.from({ length: writers }, (_, at) => write(`overload/${at % 100}`)))
  return Math.round((1_000 * successes) / ms)
}
