import { simulate } from '@coracle/simulator'
import { expect, test } from 'vitest'
import { CoverageTable } from '../src/coverage.ts'

test('the summary counts inconclusive linearizability searches', async () => {
  const table = new CoverageTable([])
  expect(table.searches).toBeNull()
  const report = await simulate({ seed: 1, traceLines: 0 })
  table.add(report)
  table.add({ ...report, coverage: { 'linearizability: inconclusive': 2 } })
  expect(table.searches).toBe('2 of 3 linearizability searches were inconclusive')
})
