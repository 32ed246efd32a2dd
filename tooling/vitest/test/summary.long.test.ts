import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { ROOT } from '../workspace.js'

function run(file: string, env: NodeJS.ProcessEnv, options: string[] = []) {
  const vitest = join(ROOT, 'node_modules/vitest/vitest.mjs')
  return spawnSync(process.execPath, [vitest, 'run', file, ...options], {
    cwd: join(import.meta.dirname, 'fixtures'),
    encoding: 'utf8',
    env: { ...process.env, ...env },
  })
}

/** Runs a fixture file, and returns the exit code and the last line of output. */
function runFixture(file: string, env = { CORACLE_ALL_TESTS: '' }): unknown[] {
  const { status, stdout } = run(file, env)
  return [status, stdout.trimEnd().split('\n').at(-1)]
}

test('a successful run prints the test counts on its last line', () => {
  expect(runFixture('passes')).toEqual([0, '2 passed, 0 failed'])
})

test.each([
  ['failed tests and hooks', 'tests', /^1 passed, 2 failed, 2 skipped$/],
  ['an import error', 'throws-on-import', /^0 passed, 1 failed$/],
  ['a file without tests', 'empty', /^0 passed, 1 failed$/],
  ['an unhandled rejection', 'unhandled', /^1 passed, 1 failed$/],
  ['a timeout', 'endless', /^0 passed, 1 failed$/],
  ['a crashed worker', 'dies', /^0 passed, [12] failed$/],
  ['a filter that matches no file', 'no-such-file', /^0 passed, 1 failed$/],
])('reports a failure in the summary and exit code for %s', (_, file, summary) => {
  expect(runFixture(file)).toEqual([1, expect.stringMatching(summary)])
})

test.each(['', 'true'])('--bail counts only real failures (CORACLE_ALL_TESTS=%s)', (value) => {
  const { status, stdout } = run('bails', { CORACLE_ALL_TESTS: value }, ['--bail=1'])
  expect([status, stdout.trimEnd().split('\n').at(-1)]).toEqual([
    1,
    '1 passed, 1 failed, 3 skipped',
  ])
  expect(stdout).not.toContain('not run:')
})

test('lists the slowest files in CI', () => {
  expect(run('passes', { CI: 'true' }).stdout).toMatch(
    /^ +\d+\.\d s {2}tooling\/vitest\/\S+passes/m,
  )
})

test('a skipped test fails the run only if CORACLE_ALL_TESTS is set', () => {
  expect(runFixture('skips')).toEqual([0, '0 passed, 0 failed, 1 skipped'])
  expect(runFixture('skips', { CORACLE_ALL_TESTS: 'true' })).toEqual([1, '0 passed, 1 failed'])
})

test('prints the progress, and the reason for a skipped test', () => {
  const { stdout } = run('skips', {})
  expect(stdout).toContain('Progress: 1 of 1 test files')
  expect(stdout).toMatch(/^not run: .* \(the platform lacks it\)$/m)
})
