/**
 * Limits each test by its duration without a mutant. Stryker limits only the whole run, so a mutant that
 * blocks the first test would use up the time of all tests.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { inject, TestRunner } from 'vitest'

const { factor, extraMs } = JSON.parse(process.env.CORACLE_TIME_LIMIT)
// Tests may replace these with fake timers.
const { setTimeout, clearTimeout } = globalThis
/** Passes the durations from the initial run to later processes, in the temporary copy. */
const DIRECTORY = 'test-durations'

// oxlint-disable-next-line import/no-default-export -- Vitest loads the default export.
export default class TimeLimitedRunner extends TestRunner {
  runTask(test) {
    const run = TestRunner.getTestFn(test)
    const file = `${DIRECTORY}/${test.id}`
    if (inject('mode') === 'dry-run') return measure(run, file)
    // A mutant can change which tests are defined.
    if (!existsSync(file)) return run()
    return limit(run, factor * Number(readFileSync(file, 'utf8')) + extraMs)
  }
}

async function measure(run, file) {
  // Tests may also replace `performance.now` and `Date`.
  const startSeconds = process.uptime()
  await run()
  mkdirSync(DIRECTORY, { recursive: true })
  writeFileSync(file, `${Math.ceil(1000 * (process.uptime() - startSeconds))}`)
}

function limit(run, limitMs) {
  let timer
  const expired = new Promise((_, reject) => {
    timer = setTimeout(() => reject(new Error(`Test timed out in ${limitMs}ms`)), limitMs)
  })
  return Promise.race([run(), expired]).finally(() => clearTimeout(timer))
}
