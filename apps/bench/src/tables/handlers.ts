/** Simulates request handlers that block the event loop. */
import { createHash } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'

const MIN_HANDLER_MS = 20
const MAX_HANDLER_MS = 50

export interface HandlerLoad {
  /** The fraction of the time during which the event loop is blocked. */
  readonly share: number
  readonly seconds: number
  /** Determines the arrival times and durations, so that compared systems get the same load. */
  readonly seed: string
}

/** Blocks this thread without using CPU time, which models a machine with spare cores. */
export function block(durationMs: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, durationMs)
}

/** Runs handlers that arrive independently at random times. */
export async function runHandlers({ share, seconds, seed }: HandlerLoad): Promise<void> {
  let draws = 0
  const random = (): number =>
    createHash('sha256').update(`${seed}/${draws++}`).digest().readUInt32BE() / 2 ** 32
  const totalMs = seconds * 1_000
  const length = Math.round((share * totalMs) / ((MIN_HANDLER_MS + MAX_HANDLER_MS) / 2))
  let iterationStart = performance.now()
  const arrivals = Array.from({ length }, () => iterationStart + random() * totalMs)
  for (const arrival of arrivals.sort((a, b) => a - b)) {
    // As in an HTTP server, an event-loop iteration handles the requests that arrived before it.
    if (arrival > iterationStart) {
      await sleep(Math.max(0, arrival - performance.now()))
      iterationStart = performance.now()
    }
    block(MIN_HANDLER_MS + random() * (MAX_HANDLER_MS - MIN_HANDLER_MS))
  }
}
