import { expect, test } from 'vitest'
import type { Progress } from '../src/progress.ts'
import { MAX_SKEW_MS, nextStep, type Rules } from '../src/step.ts'

const [OLD, NEW, NOW] = [1, 2, 55]
const RULES: Rules = {
  nextRunAfter: (after) => after - (after % 10) + 10,
  scheduleHash: NEW,
  missed: 'all',
  maxAttempts: 3,
}
const at = (tick: number, attempts: number, scheduleHash: number | null): Progress => ({
  tick,
  attempts,
  scheduleHash,
})

test.each<[string, Progress, object]>([
  [
    'catches up on missed runs after an upgrade from version 0.2.0',
    at(10, 0, null),
    { type: 'move', to: at(10, 0, NEW) },
  ],
  [
    'starts a changed schedule at the current time',
    at(10, 0, OLD),
    { type: 'move', to: at(NOW, 0, NEW) },
  ],
  [
    'does not rewind the cursor when the schedule changes',
    at(70, 0, OLD),
    { type: 'move', to: at(70, 0, NEW) },
  ],
  [
    'retries an interrupted run before switching to a new schedule',
    at(10, 2, OLD),
    { type: 'run', tick: 10, attempt: 3, scheduleHash: OLD },
  ],
  [
    'waits for the next run if the clock is slightly behind',
    at(MAX_SKEW_MS, 0, NEW),
    { type: 'run', tick: MAX_SKEW_MS + 10, attempt: 1, scheduleHash: NEW },
  ],
])('%s', (_, last, step) => {
  expect(nextStep(last, NOW, RULES)).toEqual(step)
})
