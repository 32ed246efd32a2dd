import { test } from 'vitest'
import { checkWatchModel } from './watch-model.ts'

test(
  'watch guarantees hold under random commands, pauses, compactions and restores',
  { timeout: 180_000 },
  () => checkWatchModel({ numRuns: 400 }),
)
