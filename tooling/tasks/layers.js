/**
 * Checks dependencies between packages. Layering rules apply to a library's `src` and runtime
 * dependencies. Tests may import any declared dependency.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import ts from 'typescript'
import { workspacePackages } from '@coracle/tooling-vitest/workspace'

/** Library layers from the architecture guide, lowest first. */
const LAYERS = [
  ['raft-core', 'etcd-protocol'],
  [
    'storage-.+',
    'transport-.+',
    '.+-state-machine',
    'etcd-client',
    'grpc-server',
    'bolt-file',
    'linearizability',
  ],
  ['etcd-api', 'coordination', 'cluster', 'simulator'],
  ['backup'],
  ['replica', 'tables', 'embedded'],
].map((names) => new RegExp(`^@coracle/(${names.join('|')})$`))

/**
 * Client packages may depend only on each other, so that they do not pull in Raft or the server.
 */
const CLIENT_SIDE = /^@coracle\/(etcd-protocol|etcd-client|coordination|tables)$/

/**
 * These packages are hoisted to the workspace root, so they can be imported without being declared
 * as dependencies.
 */
const HOISTED = /^@coracle\/tooling-(tsup|vitest)$/

/** @returns {string[]} A description of each violation in the workspace at `root`. */
export function findWrongArrows(root) {
  return workspacePackages(root).flatMap((each) => [
    ...(each.folder.startsWith('packages/') && !each.manifest.private
      ? checkDependencies(each.manifest)
      : []),
    ...(each.folder.startsWith('tooling/') ? checkTooling(each.manifest) : []),
    ...checkImports(root, each),
  ])
}

function* checkDependencies(manifest) {
  const { name } = manifest
  if (layerOf(name) < 0) yield `${name} has no layer in tooling/tasks/layers.js`
  for (const other of shippedBy(manifest).filter(isOurs)) {
    if (layerOf(other) < 0 || layerOf(other) >= layerOf(name))
      yield `${name} depends on ${other}: that is not in a layer below it`
    else if (CLIENT_SIDE.test(name) && !CLIENT_SIDE.test(other))
      yield `${name} depends on ${other}: a client installs without Raft and without a server`
  }
  if (name === '@coracle/raft-core')
    for (const other of declaredBy(manifest).filter(isOurs))
      yield `${name} depends on ${other}: it uses no other package, not even in its tests`
}

function* checkTooling(manifest) {
  for (const other of declaredBy(manifest).filter(isOurs))
    if (!other.startsWith('@coracle/tooling-'))
      yield `${manifest.name} depends on ${other}: tooling must not depend on a product`
}

function* checkImports(root, { folder, manifest }) {
  for (const file of sourcesIn(root, folder)) {
    const isShipped = /^packages\/[^/]+\/src\//.test(file)
    const allowed = [manifest.name, ...(isShipped ? shippedBy : declaredBy)(manifest)]
    const { importedFiles } = ts.preProcessFile(readFileSync(join(root, file), 'utf8'))
    for (const { fileName: path } of importedFiles) {
      const name = path.split('/', 2).join('/')
      if (path.startsWith('.') && !posix.join(file, '..', path).startsWith(`${folder}/`))
        yield `${file} imports ${path}: that leaves the package`
      if (isOurs(name) && !allowed.includes(name) && !HOISTED.test(name))
        yield `${file} imports ${path}: that is not among its dependencies`
    }
  }
}

function* sourcesIn(root, folder) {
  for (const entry of readdirSync(join(root, folder), { withFileTypes: true })) {
    const path = `${folder}/${entry.name}`
    if (/^(\.|node_modules$|dist$)/.test(entry.name)) continue
    if (entry.isDirectory()) yield* sourcesIn(root, path)
    else if (/\.(tsx?|m?js)$/.test(path)) yield path
  }
}

function shippedBy({ dependencies, optionalDependencies, peerDependencies }) {
  return Object.keys({ ...dependencies, ...optionalDependencies, ...peerDependencies })
}

function declaredBy(manifest) {
  return [...shippedBy(manifest), ...Object.keys(manifest.devDependencies ?? {})]
}

/** Returns the layer index, or -1 if the package is not in any layer. */
function layerOf(name) {
  return LAYERS.findIndex((layer) => layer.test(name))
}

function isOurs(name) {
  return name.startsWith('@coracle/')
}
