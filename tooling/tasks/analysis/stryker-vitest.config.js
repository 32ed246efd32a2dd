/** Runs the quick tests of the package in the working directory under Stryker. */
import { join, relative } from 'node:path'
import { testProjects } from '@coracle/tooling-vitest/projects'
import { BaseSequencer } from 'vitest/node'
import { TestFileCounter } from './stryker-progress.js'

const [project] = testProjects('quick')
const { only, omit } = JSON.parse(process.env.CORACLE_TESTS)

/** A mutant's run ends at its first failure. Mutants run in source order, so the same file often fails again. */
class FailFastSequencer extends BaseSequencer {
  async sort(files) {
    const { cache, config } = this.ctx
    const cost = ({ project: { name }, moduleId }) => {
      const previous = cache.getFileTestResults(`${name}:${relative(config.root, moduleId)}`)
      return previous?.failed ? -1 : (previous?.duration ?? 0)
    }
    // A change of project starts another process.
    const isIsolated = (file) => Number(file.project.config.isolate)
    return files.toSorted((a, b) => isIsolated(a) - isIsolated(b) || cost(a) - cost(b))
  }
}

async function configureVitest(context) {
  // These add projects, which need the same changes.
  for (const plugin of project.plugins) await Promise.resolve(plugin.configureVitest?.(context))
  for (const { config } of context.vitest.projects) {
    // Stryker selects worker threads, but the tests are written for processes.
    config.pool = 'forks'
    // The cache is shared with the checkout, and entries for a temporary copy are never used again.
    config.experimental.fsModuleCache = false
    config.runner = join(import.meta.dirname, 'stryker-test-runner.js')
    if (omit) config.exclude.push(`${omit}/**`)
    if (only)
      config.include = config.include
        .map((pattern) => pattern.replace('test/**', `${only}/**`))
        .filter((pattern) => pattern.startsWith(`${only}/`))
  }
}

export default {
  test: {
    projects: [{ ...project, plugins: [{ name: 'stryker', configureVitest }] }],
    reporters: [new TestFileCounter()],
    sequence: { sequencer: FailFastSequencer },
    // The quick tests of libraries need no build.
    provide: { isBuilt: true },
  },
}
