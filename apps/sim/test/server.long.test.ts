import { expect, test } from 'vitest'
import { simulateServer } from '../src/server/simulate.ts'

test('the server simulation passes, and is deterministic for a given seed', async () => {
  const run = () => simulateServer({ seed: 2, traceLines: 100 })
  const report = await run()
  expect(report.violation).toBeNull()
  expect(await run()).toEqual(report)
})
