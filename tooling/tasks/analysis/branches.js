/** Lists unreached code in coverage data of Istanbul's format. */

/**
 * Takes the coverage of every copy of one source file. Returns the number of branches and functions,
 * and those that no copy reached. The contents of an unreached function are not listed.
 */
export function findUnreached(copies) {
  const sites = new Map()
  const add = (kind, position, body, count) => {
    const key = JSON.stringify([kind, position])
    sites.set(key, { kind, position, body, isReached: count > 0 || sites.get(key)?.isReached })
  }
  for (const { fnMap, f, branchMap, b } of copies) {
    for (const [id, { decl, loc }] of Object.entries(fnMap)) add('function', decl.start, loc, f[id])
    for (const [id, { type, loc, locations }] of Object.entries(branchMap))
      for (const [index, arm] of locations.entries()) {
        // The range of a `then` arm includes its condition and `else` arm.
        if (type === 'if') add(index === 0 ? 'then' : 'else', loc.start, undefined, b[id][index])
        else add(KINDS[type] ?? type, arm.start, arm, b[id][index])
      }
  }
  const missed = [...sites.values()].filter(({ isReached }) => !isReached)
  const isNested = (site) =>
    missed.some((other) => other !== site && other.body && contains(other.body, site.position))
  const unreached = missed
    .filter((site) => !isNested(site))
    .toSorted((a, b) => compare(a.position, b.position))
    .map(({ kind, position }) => ({ kind, ...position }))
  return { total: sites.size, reached: sites.size - missed.length, unreached }
}

const KINDS = {
  'binary-expr': 'operand',
  'cond-expr': 'conditional',
  'default-arg': 'default value',
  switch: 'case',
}

function compare(a, b) {
  return a.line - b.line || (a.column ?? Infinity) - (b.column ?? Infinity)
}

function contains({ start, end }, position) {
  return compare(start, position) < 0 && compare(position, end) < 0
}
