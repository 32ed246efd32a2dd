/**
 * Builds the executables that the selected tests need, so that tests never use a stale build. In
 * watch mode, the build is repeated before each rerun.
 */
import { join, sep } from 'node:path'
import { isLong } from './projects.js'
import { build, ROOT, workspacePackages } from './workspace.js'

export const SERVER = 'apps/kv-server'
/** The worker thread of a cluster member always runs the build. */
const WITH_WORKER_THREAD = ['packages/cluster', 'packages/embedded', 'packages/replica']
/** This test also runs the builds of the libraries. `embedded` depends on the others that it needs. */
const WARNINGS_TEST = join(ROOT, SERVER, 'test/warnings.long.test.ts')
const WARNINGS_BUILDS = ['packages/embedded', 'packages/storage-level']
const PACKAGES = workspacePackages()

/** @param {import('vitest/node').TestProject} root */
export function setup(root) {
  // Do not throw if the build fails, because Vitest would exit watch mode. Instead,
  // require-build.js checks `isBuilt` and fails the tests.
  const prepare = (files) => {
    const folders = requiredBuilds(files)
    root.provide('isBuilt', folders.length === 0 || build(folders))
  }
  root.onTestsRerun((specifications) => prepare(specifications.map(({ moduleId }) => moduleId)))
  prepare(root.vitest.state.getPaths())
}

/**
 * Returns the directories of the packages that must be built before the given test files run. Only
 * `*.long.test.ts` files and the server's own tests may use build output. For other tests, turbo's
 * cache key would not cover that output.
 */
export function requiredBuilds(files) {
  const folders = PACKAGES.flatMap(({ folder, manifest }) => {
    const own = files.filter((file) => join(file).startsWith(join(ROOT, folder, sep)))
    if (!own.some(isLong)) return folder === SERVER && own.length > 0 ? [SERVER] : []
    // The tests in tooling/tasks run the documentation examples, so they need the server and every
    // library.
    if (folder === 'tooling/tasks') return ['packages/*', SERVER]
    return [
      ...(canStartServer(manifest) ? [SERVER] : []),
      ...(WITH_WORKER_THREAD.includes(folder) ? ['packages/cluster'] : []),
      ...(own.some((file) => join(file) === WARNINGS_TEST) ? WARNINGS_BUILDS : []),
      ...(folder.startsWith('apps/') ? [folder] : []),
    ]
  })
  return [...new Set(folders)]
}

function canStartServer({ devDependencies = {} }) {
  return ['tooling-processes', 'test-fixtures'].some(
    (name) => `@coracle/${name}` in devDependencies,
  )
}
