import { relative } from 'node:path'
import { WITHOUT_LONG } from './projects.js'
import { ROOT } from './workspace.js'

/**
 * Prints `N passed, N failed` as the last line of a test run, followed by `, N skipped` if any tests
 * were skipped. Hook failures, import errors and unhandled errors count as failures. It also prints the
 * progress, each skipped test with its reason and, in CI, the slowest test files.
 */
export default class SummaryReporter {
  #counts = { passed: 0, failed: 0, skipped: 0 }
  #files = { finished: 0, total: 0 }

  onInit() {
    process.once('exit', (code) => {
      const { passed, skipped } = this.#counts
      // A run can fail without a failed test, for example if no test file matches.
      const failed = Math.max(this.#counts.failed, code === 0 ? 0 : 1)
      console.log(
        `${passed} passed, ${failed} failed${skipped === 0 ? '' : `, ${skipped} skipped`}`,
      )
    })
  }

  onTestRunStart(specifications) {
    this.#files = { finished: 0, total: specifications.length }
  }

  onTestModuleEnd() {
    this.#files.finished += 1
    const { finished, total } = this.#files
    if (finished % PROGRESS_FILES === 0 || finished === total)
      console.log(`Progress: ${finished} of ${total} test files`)
  }

  onTestRunEnd(modules, unhandledErrors, reason) {
    this.#counts = { passed: 0, failed: unhandledErrors.length, skipped: 0 }
    for (const module of modules) countModule(module, this.#counts, reason === 'interrupted')
    if (this.#counts.failed > 0) process.exitCode = 1
    if (process.env.CI) printSlowest(modules)
  }
}

const PROGRESS_FILES = 10
const SLOWEST_FILES = 15

function printSlowest(modules) {
  const files = modules.map((module) => {
    const { collectDuration, duration } = module.diagnostic()
    return { path: relative(ROOT, module.moduleId), seconds: (collectDuration + duration) / 1_000 }
  })
  console.log('Slowest test files, including their imports:')
  for (const { path, seconds } of files
    .sort((a, b) => b.seconds - a.seconds)
    .slice(0, SLOWEST_FILES))
    console.log(`${seconds.toFixed(1).padStart(8)} s  ${path}`)
}

/** In a run that `--bail` or a signal interrupted, a test that did not finish counts as skipped. */
function countModule(module, counts, isInterrupted) {
  // Tests are skipped when a program or a feature of the platform is missing. CI on Linux has them
  // all, so it treats a skipped test as a failure.
  const maySkip = !process.env.CORACLE_ALL_TESTS
  const omitsLong = module.project.config.tagsFilter?.includes(WITHOUT_LONG)
  const before = counts.failed
  counts.failed += module.errors().length
  for (const suite of module.children.allSuites()) counts.failed += suite.errors().length
  for (const test of module.children.allTests()) {
    // Vitest reports these as skipped, but they belong to the long tests.
    if (omitsLong && test.tags.includes('long')) continue
    const { state, note } = test.result()
    if (state === 'passed') counts.passed += 1
    else if (state === 'failed') counts.failed += 1
    else if (isInterrupted || (state === 'skipped' && maySkip)) counts.skipped += 1
    else counts.failed += 1
    if (state === 'skipped' && !isInterrupted && !module.project.config.testNamePattern)
      console.log(
        `not run: ${module.project.name} ${module.relativeModuleId} > ${test.fullName}${note ? ` (${note})` : ''}`,
      )
  }
  if (module.state() === 'failed' && counts.failed === before) counts.failed += 1
}
