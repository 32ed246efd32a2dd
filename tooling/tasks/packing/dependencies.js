/** Dependencies between Coracle packages. */
export const SCOPE = '@coracle/'

/** Lists a manifest's `@coracle/` dependencies. */
export function ownDependencies({ dependencies = {} }) {
  return Object.keys(dependencies).filter((name) => name.startsWith(SCOPE))
}

/** Returns `names`, followed by all Coracle packages that they need directly or indirectly. */
export function withDependencies(packages, names) {
  const all = new Set(names)
  // Set iteration also visits items added during the loop.
  for (const name of all)
    for (const needed of ownDependencies(packages.get(name).manifest)) all.add(needed)
  return [...all]
}

/**
 * Turns a manifest's Coracle dependencies into peers, which the project provides. They are optional
 * and accept any version, so that no package manager looks for a match in a registry.
 */
export function withOwnPeers(manifest) {
  const result = structuredClone(manifest)
  for (const name of ownDependencies(manifest)) {
    delete result.dependencies[name]
    result.peerDependencies = { ...result.peerDependencies, [name]: '*' }
    result.peerDependenciesMeta = { ...result.peerDependenciesMeta, [name]: { optional: true } }
  }
  return result
}
