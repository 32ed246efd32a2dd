import { expect, test } from 'vitest'
import { simulateOperator } from '../src/operator/simulate.ts'

test('voters close right after an election, and the majority stays', async () => {
  for (const seed of [1_441, 2_034, 2_432])
    expect((await simulateOperator({ seed, traceLines: 0 })).violation).toBeNull()
})

test('a voter that has restarted keeps its vote when another one is replaced', async () => {
  for (const seed of [3_693, 8_579])
    expect((await simulateOperator({ seed, traceLines: 0 })).violation).toBeNull()
})

test('a seed replays', async () => {
  const run = () => simulateOperator({ seed: 2, traceLines: 100 })
  expect(await run()).toEqual(await run())
})
