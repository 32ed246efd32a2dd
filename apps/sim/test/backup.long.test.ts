import { expect, test } from 'vitest'
import { simulateBackup } from '../src/backup/simulate.ts'

test('the backup simulation finds no violations and is deterministic for a given seed', async () => {
  const run = () => simulateBackup({ seed: 2, traceLines: 0 })
  const report = await run()
  expect(report.violation, 'pnpm sim --machine backup --seed 2').toBeNull()
  expect(report.coverage['restore: complete']).toBeGreaterThan(0)
  expect(await run()).toEqual(report)
})

test('an outage that is longer than the retention period is not a violation', async () => {
  const { violation } = await simulateBackup({ seed: 118_998_636, traceLines: 0 })
  expect(violation).toBeNull()
})
