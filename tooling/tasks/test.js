/**
 * Builds the workspace, runs its tests, and ends with the line `N passed, N failed` whatever
 * happened. `--long` runs the long tests instead of the others; further arguments go to vitest.
 */
import { LONG_TESTS } from './long-tests.js'
import { buildAndTest, turbo, vitest } from './steps.js'
import { summary } from './summary-reporter.js'

const args = process.argv.slice(2)
// In the quick mode, the name of a project does not stand for all of its files.
const quick = args.some((arg) => arg.startsWith('--project'))
  ? LONG_TESTS.map((path) => `--exclude=${path}`)
  : ['--mode=quick']
const selection = args.includes('--long') ? LONG_TESTS : quick
const counts = await buildAndTest(
  () => turbo('build'),
  () => vitest([...selection, ...args.filter((arg) => arg !== '--long')]),
)
// CI installs every program that a test needs, so there no test may be left out.
const { passed, failed, skipped } = counts
const judged = process.env.CORACLE_ALL_TESTS
  ? { passed, failed: failed + skipped, skipped: 0 }
  : counts
process.exitCode = judged.failed === 0 ? 0 : 1
console.log(summary(judged))
