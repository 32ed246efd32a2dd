import { availableParallelism } from 'node:os'
import { defineConfig } from 'vitest/config'
import { testProjects } from './tooling/tasks/test-projects.js'

export default defineConfig(({ mode }) => ({
  test: {
    projects: testProjects(mode),
    globalSetup: './tooling/tasks/fresh-builds.js',
    // A file spends about a third of its time waiting, for a disk or for an election.
    maxWorkers: availableParallelism() + 1,
    reporters: [['default', { summary: false }], './tooling/tasks/summary-reporter.js'],
    // Output of tests that pass is noise.
    silent: 'passed-only',
    slowTestThreshold: 5_000,
  },
}))
