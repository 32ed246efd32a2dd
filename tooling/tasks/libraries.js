/** Finds the packages that are published. Folders are relative to `root`, the workspace. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** The folder and the manifest of every package that users import. */
export function libraries(root = '.') {
  return readdirSync(join(root, 'packages'))
    .map((name) => `packages/${name}`)
    .filter((folder) => existsSync(join(root, folder, 'package.json')))
    .map((folder) => readPackage(root, folder))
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

function readPackage(root, folder) {
  return { folder, manifest: JSON.parse(readFileSync(join(root, folder, 'package.json'), 'utf8')) }
}
