/** Extends a list of changed files with the dependencies that are not imports. */
import { join } from 'node:path'
import { requiredBuilds, SERVER } from '@coracle/tooling-vitest/global-setup'
import { ROOT, workspacePackages } from '@coracle/tooling-vitest/workspace'

/** Every test that starts the built server imports this file. */
const STARTS_SERVER = 'tooling/processes/src/products.ts'
/** These tests run the examples and guides of the manual. */
const READS_PAGES = /^(tooling\/tasks\/test|apps\/kv-server\/test\/guides)\//
const PAGE = /^(apps\/docs\/(?!internals|design).*|(packages\/[^/]+\/)?README)\.md$/
const CONFIGURES_TESTS =
  /^(pnpm-lock\.yaml|vitest\.config\.ts|tooling\/(vitest|tsup)\/[^/]+\.m?js)$/

const PACKAGES = workspacePackages()

/**
 * Returns files for `vitest related`, which runs each test that is, or imports, one of them. All paths
 * are relative to the root.
 */
export function relatedFiles(changed, testFiles) {
  if (changed.some((file) => CONFIGURES_TESTS.test(file))) return testFiles
  const isInBuild = (file) => !file.includes('/test/') && !file.endsWith('.md')
  const rebuilt = dependents(changed.filter(isInBuild).map(folderOf))
  // Tests also read other files of their package, such as a chart, or run them as child processes.
  const opaque = changed
    .filter((file) => !/\/src\/|\.test\.ts$|\.md$/.test(file))
    .map((file) => (file.startsWith('.ci/') ? 'tooling/tasks' : folderOf(file)))
  const isRebuilt = (build) =>
    build === 'packages/*'
      ? [...rebuilt].some((folder) => folder.startsWith('packages/'))
      : rebuilt.has(build)
  const tests = testFiles.filter(
    (test) =>
      opaque.includes(folderOf(test)) ||
      (READS_PAGES.test(test) && changed.some((file) => PAGE.test(file))) ||
      requiredBuilds([join(ROOT, test)]).some((build) => build !== SERVER && isRebuilt(build)),
  )
  return [...changed, ...tests, ...(rebuilt.has(SERVER) ? [STARTS_SERVER] : [])]
}

function folderOf(file) {
  return PACKAGES.find(({ folder }) => file.startsWith(`${folder}/`))?.folder
}

/** Returns the given packages, and the packages whose builds contain or load them. */
function dependents(folders) {
  const found = new Set(folders.filter(Boolean))
  for (const used of found) {
    const { name } = PACKAGES.find(({ folder }) => folder === used).manifest
    for (const { folder, manifest } of PACKAGES) {
      // Apps bundle their development dependencies.
      const bundled = folder.startsWith('apps/') ? manifest.devDependencies : {}
      if (name in { ...manifest.dependencies, ...bundled }) found.add(folder)
    }
  }
  return found
}
