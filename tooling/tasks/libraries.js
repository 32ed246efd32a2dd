/** Finds the packages that are published. Folders are relative to `root`, the workspace. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { readPackage, workspacePackages } from '@coracle/tooling-vitest/workspace'

/** The folder and the manifest of every package that users import. */
export function libraries(root = '.') {
  return workspacePackages(root)
    .filter(({ folder }) => folder.startsWith('packages/'))
    .filter(({ manifest }) => manifest.private !== true)
}

/** The server and the libraries, by name. */
export function publicPackages(root = '.') {
  const packages = [readPackage(root, 'apps/kv-server'), ...libraries(root)]
  return new Map(packages.map((each) => [each.manifest.name, each]))
}

/** The entries of a library's `exports`, without those whose file is marked as internal. */
export function publicExports({ folder, manifest }, root = '.') {
  return Object.entries(manifest.exports).filter(([, conditions]) => {
    const source = readFileSync(join(root, folder, conditions['@coracle/source']), 'utf8')
    return !/@internal\s+\* @packageDocumentation/.test(source)
  })
}
