/**
 * Vitest's global setup. Before each run, also in watch mode, it has turbo build what the chosen
 * tests may start, so that none of them passes on an old build.
 */
import { join, sep } from 'node:path'
import { turbo } from './steps.js'
import { isLong } from './test-projects.js'
import { ROOT, workspacePackages } from './workspace.js'

/** @param {import('vitest/node').TestProject} root */
export async function setup(root) {
  // An error would end watch mode. So refuse-old-build.js fails the tests instead.
  const build = async (files) => {
    const folders = buildsFor(files)
    root.provide('isBuilt', folders.length === 0 || (await turbo('build', folders)).ok)
  }
  root.onTestsRerun((specifications) => build(specifications.map(({ moduleId }) => moduleId)))
  await build(root.vitest.state.getPaths())
}

/**
 * The folders of the packages whose `dist` these test files may run. For a quick test, that is at
 * most the server, which is one bundle: all other builds together take ten times as long.
 */
export function buildsFor(files) {
  const packages = workspacePackages()
  const libraries = packages.map(({ folder }) => folder).filter((at) => at.startsWith('packages/'))
  const folders = packages.flatMap(({ folder, manifest }) => {
    const own = files.filter((file) => join(file).startsWith(join(ROOT, folder, sep)))
    const hasLong = own.some(isLong)
    return [
      ...(own.length > 0 && canStartServer(manifest) ? ['apps/kv-server'] : []),
      ...(hasLong && folder.startsWith('apps/') ? [folder] : []),
      // Its tests run the examples and commands of the manual.
      ...(hasLong && folder === 'tooling/tasks' ? [...libraries, 'apps/kv-server'] : []),
    ]
  })
  return [...new Set(folders)]
}

function canStartServer({ devDependencies = {} }) {
  return ['processes', 'targets'].some((name) => `@coracle/tooling-${name}` in devDependencies)
}
