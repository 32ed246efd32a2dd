/** Lists published packages. Paths are relative to the workspace `root`. */
import { readPackage, workspacePackages } from '@coracle/tooling-vitest/workspace'

/** The directory names of the core packages. */
export const CORE_PACKAGES = [
  'raft-core',
  'storage-memory',
  'storage-level',
  'transport-tcp',
  'transport-grpc',
  'kv-state-machine',
]

/** Whether the entry point at `path` is only for other Coracle packages. */
export function isInternalEntry(path) {
  return path.startsWith('./internal')
}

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

/** Returns a library's `exports` entries, except for the internal ones. */
export function publicExports(manifest) {
  return Object.entries(manifest.exports).filter(([path]) => !isInternalEntry(path))
}
