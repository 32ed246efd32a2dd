/**
 * `pnpm test`: runs the tests, and always ends with the line `N passed, N failed`.
 * With `--long`, it runs the files `*.long.test.ts` instead of the others. All other arguments go to Vitest.
 */
import { buildAndTest, turbo, vitest } from './steps.js'
import { summary } from './summary-reporter.js'

const args = process.argv.slice(2)
const tier = args.includes('--long') ? 'long' : 'quick'
const counts = await buildAndTest(
  // Vitest would build the server, too. But if that failed, it would report every file as failed.
  () => turbo('build', ['apps/kv-server']),
  () => vitest([`--mode=${tier}`, ...args.filter((arg) => arg !== '--long')]),
)
// CI installs every program that a test needs, so there no test may be left out.
const { passed, failed, skipped } = counts
const judged = process.env.CORACLE_ALL_TESTS
  ? { passed, failed: failed + skipped, skipped: 0 }
  : counts
process.exitCode = judged.failed === 0 ? 0 : 1
console.log(summary(judged))
