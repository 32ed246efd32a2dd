/**
 * Virtual time for tests that use no sockets or files. The clock advances automatically whenever
 * the test is idle, so timeouts take no real time and do not depend on machine speed.
 */
import type { Environment } from '@coracle/raft-core'
import { bindContext, runAfter } from '@coracle/raft-core/internal'
import {
  createRandom,
  type Random,
  steadyEnvironment,
  VirtualClock,
} from '@coracle/simulator/internal'
import { type Waiting, waitingOn } from '@coracle/tooling-test-support'
import { onTestFinished } from 'vitest'

interface Time {
  readonly clock: VirtualClock
  readonly random: Random
  readonly environment: Environment
}

/**
 * Virtual time that passes per event-loop iteration. Must be non-zero, or a busy request loop would
 * starve all timers.
 */
const TURN_MS = 0.1

let current: Time | undefined

/** Returns the virtual-time environment shared by all members in the current test. */
export function virtualTime(): Environment {
  return virtualWorld().environment
}

/**
 * Returns the current test's environment, clock and random generator, for tests that simulate their
 * own processes.
 */
export function virtualWorld(): Time {
  return (current ??= startTime())
}

const waiting = waitingOn({
  now: () => virtualTime().now(),
  sleep: (ms) => virtualWorld().clock.sleep(ms),
})

export const until: Waiting['until'] = waiting.until
export const eventually: Waiting['eventually'] = waiting.eventually

/**
 * Starts the virtual clock. Cleanup hooks run in reverse order, so the clock stops only after the
 * resources that use it are closed.
 */
function startTime(): Time {
  const clock = new VirtualClock()
  const random = createRandom(process.env['CORACLE_SEED'] ?? '1')
  const steady = steadyEnvironment(clock, random)
  // Preserve the `AsyncLocalStorage` context, as real timers do.
  const environment: Environment = {
    ...steady,
    schedule: (turn) => clock.after(TURN_MS, bindContext(turn)),
    every: (intervalMs, beat) => steady.every(intervalMs, bindContext(beat)),
    after: (delayMs, callback) => runAfter(steady, delayMs, bindContext(callback)),
  }
  // Keep a timer pending, because the clock stops when its event queue is empty.
  environment.every(1_000, () => {})
  const running = clock.run(() => current?.clock !== clock)
  onTestFinished(() => {
    current = undefined
    return running
  })
  return { clock, random, environment }
}
