/**
 * The simulator's clock, for tests of members that use neither sockets nor files. It runs by itself
 * whenever the test waits, so a timeout takes no real time, and a slow machine causes none.
 */
import { AsyncResource } from 'node:async_hooks'
import type { Environment } from '@coracle/raft-core'
import {
  createRandom,
  type Random,
  steadyEnvironment,
  VirtualClock,
} from '@coracle/simulator/world'
import { type Waiting, waitingOn } from '@coracle/tooling-test-support'
import { onTestFinished } from 'vitest'

interface Time {
  readonly clock: VirtualClock
  readonly random: Random
  readonly environment: Environment
}

/** If a turn of the event loop took no time, a loop of calls would keep all timers from firing. */
const TURN_MS = 0.1

let current: Time | undefined

/** The environment of the running test, which all of its members share. */
export function virtualTime(): Environment {
  return virtualWorld().environment
}

/** The same with its clock and its randomness, for a test that builds processes of its own. */
export function virtualWorld(): Time {
  return (current ??= startTime())
}

const waiting = waitingOn({
  now: () => virtualTime().now(),
  sleep: (ms) => virtualWorld().clock.sleep(ms),
})

export const until: Waiting['until'] = waiting.until
export const eventually: Waiting['eventually'] = waiting.eventually

/** Hooks run in reverse order, so time passes until all that was started on it has closed. */
function startTime(): Time {
  const clock = new VirtualClock()
  const random = createRandom(process.env['CORACLE_SEED'] ?? '1')
  const steady = steadyEnvironment(clock, random)
  // Like the system's timers, these keep the `AsyncLocalStorage` context in which they were set.
  const environment: Environment = {
    ...steady,
    schedule: (turn) => clock.after(TURN_MS, AsyncResource.bind(turn)),
    every: (intervalMs, beat) => steady.every(intervalMs, AsyncResource.bind(beat)),
  }
  // A clock without events would stop for good.
  environment.every(1_000, () => {})
  const running = clock.run(() => current?.clock !== clock)
  onTestFinished(() => {
    current = undefined
    return running
  })
  return { clock, random, environment }
}
