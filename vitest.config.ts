import { availableParallelism } from 'node:os'
import { configDefaults, defineConfig } from 'vitest/config'
import { testProjects } from './tooling/vitest/projects.js'
import { PackageSequencer } from './tooling/vitest/sequencer.js'

export default defineConfig(({ mode }) => ({
  // Vitest may be started in the folder of a package.
  root: import.meta.dirname,
  test: {
    projects: testProjects(mode),
    globalSetup: './tooling/vitest/global-setup.js',
    // A test that starts the built server does not import its sources.
    forceRerunTriggers: [...configDefaults.forceRerunTriggers, '**/apps/kv-server/src/**'],
    // A long test spends about a third of its time waiting, for a disk or for an election. The quick
    // tests wait less, and each further process would load and optimize the same code again.
    maxWorkers: availableParallelism() + (mode === 'quick' ? 0 : 1),
    sequence: { sequencer: PackageSequencer },
    reporters: [['default', { summary: false }], './tooling/vitest/summary-reporter.js'],
    // Output of tests that pass is noise.
    silent: 'passed-only',
    slowTestThreshold: 5_000,
  },
}))
