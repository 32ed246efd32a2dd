import { existsSync, readdirSync } from 'node:fs'
import { defineConfig } from 'vitest/config'
import { quickTests } from './tooling/tasks/quick-tests.js'

/**
 * The long tests of applications fill the machine with processes, so applications are tested after
 * everything else, and one file at a time.
 */
const apps = readdirSync('apps')
  .filter((app) => existsSync(`apps/${app}/vitest.config.ts`))
  .map((app) => ({
    extends: `./apps/${app}/vitest.config.ts`,
    root: `./apps/${app}`,
    test: { maxWorkers: 1, sequence: { groupOrder: 1 } },
  }))

export default defineConfig(({ mode }) => ({
  test: {
    ...(mode === 'quick'
      ? quickTests()
      : { projects: ['packages/*/vitest.config.ts', 'tooling/*/vitest.config.ts', ...apps] }),
    maxWorkers: '100%',
    reporters: [['default', { summary: false }], './tooling/tasks/summary-reporter.js'],
    // Output of tests that pass is noise.
    silent: 'passed-only',
    slowTestThreshold: 5_000,
  },
}))
