import { expect, test } from 'vitest'
import { createThrottle } from '../../../src/member/start/throttle.ts'

/** Simulates an event loop with the given utilisation during each pause. */
function loopUnder(load: number) {
  const times = { active: 0, idle: 0 }
  const sleep = async (ms: number): Promise<void> => {
    times.active += load * ms
    times.idle += (1 - load) * ms
  }
  return { times, throttle: createThrottle({ times: () => ({ ...times }), sleep }) }
}

test.each([
  { load: 1, share: 0.11 },
  { load: 0.5, share: 0.11 },
  { load: 0.05, share: 0.5 },
  { load: 0, share: 0.8 },
])(
  'throttles background work to a duty cycle of $share when client load is $load',
  async ({ load, share }) => {
    const { times, throttle } = loopUnder(load)
    const workMs = 50_000
    for (let ms = 0; ms < workMs; ms++) {
      times.active += 1
      await throttle()
    }
    expect(workMs / (times.active + times.idle)).toBeCloseTo(share, 2)
  },
)

test('concurrent background tasks share the same throttling pause', () => {
  const { throttle } = loopUnder(1)
  const rest = throttle()
  expect(rest).toBeInstanceOf(Promise)
  expect(throttle()).toBe(rest)
})
