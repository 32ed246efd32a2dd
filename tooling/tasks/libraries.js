/** Lists published packages. Paths are relative to the workspace `root`. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { readPackage, workspacePackages } from '@coracle/tooling-vitest/workspace'

/** Returns the directory and manifest of each public library. */
export function libraries(root = '.') {
  return workspacePackages(root)
    .filter(({ folder }) => folder.startsWith('packages/'))
    .filter(({ manifest }) => manifest.private !== true)
}

/** Returns all published packages (the server and the libraries), keyed by package name. */
export function publicPackages(root = '.') {
  const packages = [readPackage(root, 'apps/kv-server'), ...libraries(root)]
  return new Map(packages.map((each) => [each.manifest.name, each]))
}

/** Returns a library's `exports` entries, excluding internal entry points. */
export function publicExports({ folder, manifest }, root = '.') {
  return Object.entries(manifest.exports).filter(([, conditions]) => {
    const source = readFileSync(join(root, folder, conditions['@coracle/source']), 'utf8')
    return !/@internal\s+\* @packageDocumentation/.test(source)
  })
}
