/**
 * A reporter for Vitest that sums a run up as `N passed, N failed`, with `, N skipped` if there are any.
 *
 * Everything that goes wrong counts as a failure: a test, a hook, a file that does not load, an
 * uncaught error, and a test that never finishes. If test.js started the run, the counts are sent to
 * it, so that it can print them last. Otherwise they are printed when the process exits.
 */
export default class SummaryReporter {
  onTestRunEnd(modules, unhandledErrors) {
    const counts = { passed: 0, failed: unhandledErrors.length, skipped: 0 }
    for (const module of modules) countModule(module, counts)
    if (process.send === undefined) process.once('exit', () => console.log(summary(counts)))
    else process.send({ counts })
  }
}

/** The line that a run ends with. */
export function summary({ passed, failed, skipped }) {
  return `${passed} passed, ${failed} failed${skipped === 0 ? '' : `, ${skipped} skipped`}`
}

function countModule(module, counts) {
  const before = counts.failed
  counts.failed += module.errors().length
  for (const suite of module.children.allSuites()) counts.failed += suite.errors().length
  for (const test of module.children.allTests()) {
    const { state } = test.result()
    if (state === 'passed') counts.passed += 1
    else if (state === 'skipped') counts.skipped += 1
    else counts.failed += 1
    if (state === 'skipped' && !module.project.config.testNamePattern)
      console.log(`not run: ${module.project.name} ${module.relativeModuleId} > ${test.fullName}`)
  }
  if (module.state() === 'failed' && counts.failed === before) counts.failed += 1
}
