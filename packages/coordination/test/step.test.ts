import { expect, test } from 'vitest'
import type { Position } from '../src/position.ts'
import { MAX_SKEW_MS, nextStep, type Rules } from '../src/step.ts'

const [OLD, NEW, NOW] = [1, 2, 55]
const RULES: Rules = {
  ticks: (after) => after - (after % 10) + 10,
  timetable: NEW,
  missed: 'all',
  maxAttempts: 3,
}
const at = (tick: number, attempts: number, timetable: number | null): Position => ({
  tick,
  attempts,
  timetable,
})

test.each<[string, Position, object]>([
  [
    'a cursor of version 0.2.0 keeps its missed ticks',
    at(10, 0, null),
    { type: 'move', to: at(10, 0, NEW) },
  ],
  ['another timetable begins now', at(10, 0, OLD), { type: 'move', to: at(NOW, 0, NEW) }],
  ['another timetable does not go back', at(70, 0, OLD), { type: 'move', to: at(70, 0, NEW) }],
  [
    'an interrupted run comes before the change of timetable',
    at(10, 2, OLD),
    { type: 'run', tick: 10, attempt: 3, timetable: OLD },
  ],
  [
    'a clock that is a little behind waits',
    at(MAX_SKEW_MS, 0, NEW),
    { type: 'run', tick: MAX_SKEW_MS + 10, attempt: 1, timetable: NEW },
  ],
])('%s', (_, last, step) => {
  expect(nextStep(last, NOW, RULES)).toEqual(step)
})
