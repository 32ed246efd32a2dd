import { expect, test } from 'vitest'
import { simulateTables } from '../src/tables/simulate.ts'

test('the @coracle/tables simulation finds no violations and is deterministic for a given seed', async () => {
  const run = () => simulateTables({ seed: 2, traceLines: 0 })
  const report = await run()
  expect(report.violation, 'pnpm sim --machine tables --seed 2').toBeNull()
  expect(await run()).toEqual(report)
})
