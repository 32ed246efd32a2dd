import { defineConfig } from 'vitest/config'
import { quickTests } from './tooling/tasks/quick-tests.js'

export default defineConfig(({ mode }) => ({
  test: {
    ...(mode === 'quick'
      ? quickTests()
      : { projects: ['{packages,tooling,apps}/*/vitest.config.ts'], maxWorkers: '100%' }),
    // Compiled sources are kept between runs, by the hash of their content.
    experimental: { fsModuleCache: true },
    reporters: [['default', { summary: false }], './tooling/tasks/summary-reporter.js'],
    // Output of tests that pass is noise.
    silent: 'passed-only',
    slowTestThreshold: 5_000,
  },
}))
