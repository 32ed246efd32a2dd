/** Finds the packages of the workspace. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

export const ROOT = join(import.meta.dirname, '../..')

/** The manifest of every package, and its folder relative to `root`. */
export function workspacePackages(root = ROOT) {
  return ['packages', 'tooling', 'apps']
    .flatMap((parent) => readdirSync(join(root, parent)).map((name) => `${parent}/${name}`))
    .filter((folder) => existsSync(join(root, folder, 'package.json')))
    .map((folder) => readPackage(root, folder))
}

/** These folders, and those of the packages that they need when they run, directly or not. */
export function withDependencies(folders) {
  const packages = workspacePackages()
  const needed = new Set(folders)
  for (const each of needed) {
    const { dependencies = {} } = readPackage(ROOT, each).manifest
    for (const { folder, manifest } of packages)
      if (manifest.name in dependencies) needed.add(folder)
  }
  return [...needed]
}

export function readPackage(root, folder) {
  return { folder, manifest: JSON.parse(readFileSync(join(root, folder, 'package.json'), 'utf8')) }
}
