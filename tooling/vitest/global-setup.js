/**
 * Builds the programs that the selected tests can start, before every run and every rerun in watch
 * mode, so that no test passes against a stale build.
 */
import { join, sep } from 'node:path'
import { isLong } from './projects.js'
import { build, ROOT, workspacePackages } from './workspace.js'

export const SERVER = 'apps/kv-server'

/** @param {import('vitest/node').TestProject} root */
export function setup(root) {
  // Throwing here would exit watch mode, so require-build.js fails the tests instead.
  const prepare = (files) => {
    const folders = requiredBuilds(files)
    root.provide('isBuilt', folders.length === 0 || build(folders))
  }
  root.onTestsRerun((specifications) => prepare(specifications.map(({ moduleId }) => moduleId)))
  prepare(root.vitest.state.getPaths())
}

/**
 * Returns the directories of the packages whose build output the test files may run. Among the quick
 * tests, only the server's own tests may run a build, which keeps turbo's cache keys accurate.
 */
export function requiredBuilds(files) {
  const folders = workspacePackages().flatMap(({ folder, manifest }) => {
    const own = files.filter((file) => join(file).startsWith(join(ROOT, folder, sep)))
    if (!own.some(isLong)) return folder === SERVER && own.length > 0 ? [SERVER] : []
    // These tests run the examples and commands in the manual.
    if (folder === 'tooling/tasks') return ['packages/*', SERVER]
    return [
      ...(canStartServer(manifest) ? [SERVER] : []),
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
