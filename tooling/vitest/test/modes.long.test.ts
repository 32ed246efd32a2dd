import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { ROOT } from '../workspace.js'

/** Runs marks.test.ts with the workspace's configuration. As in CI, a skipped test fails the run. */
function run(mode: string) {
  const vitest = join(ROOT, 'node_modules/vitest/vitest.mjs')
  const reporters = ['--reporter=verbose', '--reporter=./tooling/vitest/summary-reporter.js']
  const args = [vitest, 'run', '--mode', mode, ...reporters, 'tooling/vitest/test/marks.test.ts']
  const env = { ...process.env, CORACLE_ALL_TESTS: 'true' }
  return spawnSync(process.execPath, args, { cwd: ROOT, encoding: 'utf8', env })
}

test.each([
  ['quick', 'small', '1 passed, 0 failed'],
  ['long', 'large', '2 passed, 0 failed'],
])('the %s tests use the %s size, and report %s', (mode, size, summary) => {
  const { status, stdout } = run(mode)
  expect([status, stdout.trimEnd().split('\n').at(-1)]).toEqual([0, summary])
  expect(stdout).toContain(`the size is ${size}`)
})
