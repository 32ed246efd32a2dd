/** Runs the quick tests of the package in the working directory under Stryker. */
import { testProjects } from '@coracle/tooling-vitest/projects'

const [project] = testProjects('quick')

async function configureVitest(context) {
  // These add projects, which need the same changes.
  for (const plugin of project.plugins) await plugin.configureVitest(context)
  for (const { config } of context.vitest.projects) {
    // Stryker selects worker threads, but the tests are written for processes.
    config.pool = 'forks'
    // The cache is shared with the checkout, and entries for a temporary copy are never used again.
    config.experimental.fsModuleCache = false
  }
}

export default {
  test: {
    projects: [{ ...project, plugins: [{ name: 'stryker', configureVitest }] }],
    // The quick tests of libraries need no build.
    provide: { isBuilt: true },
  },
}
