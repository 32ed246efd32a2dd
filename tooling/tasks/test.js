/**
 * `pnpm test`: runs the tests, and then always ends with the line `N passed, N failed`.
 * With `--long`, it runs the files `*.long.test.ts` instead of the others. All other arguments go to Vitest.
 */
import { join } from 'node:path'
import { buildAndTest, turbo, vitest } from './steps.js'
import { summary } from './summary-reporter.js'
import { explainNoTests } from './test-projects.js'

const args = process.argv.slice(2)
const tier = args.includes('--long') ? 'long' : 'quick'
const projects = args.flatMap((arg, at) =>
  args[at - 1] === '--project' ? arg : (/^--project=(.*)/.exec(arg)?.[1] ?? []),
)
const mistake = explainNoTests(projects, tier)
if (mistake !== null) {
  console.error(mistake)
  process.exit(2)
}
// A reporter on the command line replaces those of the configuration.
if (args.some((arg) => arg.startsWith('--reporter')))
  args.push(`--reporter=${join(import.meta.dirname, 'summary-reporter.js')}`)
const counts = await buildAndTest(
  // Vitest would build the server, too. But if that failed, it would report every file as failed.
  () => (projects.length === 0 ? turbo('build', ['apps/kv-server']) : { ok: true }),
  () => vitest([`--mode=${tier}`, ...args.filter((arg) => arg !== '--long')]),
)
// CI installs every program that a test needs, so there no test may be left out.
const { passed, failed, skipped } = counts
const judged = process.env.CORACLE_ALL_TESTS
  ? { passed, failed: failed + skipped, skipped: 0 }
  : counts
process.exitCode = judged.failed === 0 ? 0 : 1
console.log(summary(judged))
