/**
 * Checks each package for import cycles and layering violations. Type-only and dynamic imports are
 * checked too.
 */
import { realpathSync } from 'node:fs'
import { posix } from 'node:path'
import { cruise } from 'dependency-cruiser'

/**
 * Directory layers from the architecture guide, lowest first. Each directory includes its
 * subdirectories. Directories in the same layer must not import each other.
 */
const LAYERS = {
  'apps/kv-server/src': [['base'], ['console'], ['member', 'client'], ['tools']],
  'packages/etcd-api/src': [['protocol'], ['database'], ['services'], ['server'], ['embedded']],
}

/**
 * The dependency order of each package's source directories. A directory may import only from
 * directories listed before it.
 */
const ORDERS = {
  'packages/raft-core/src/protocol': ['state', 'identity', 'load', 'rules', 'leadership', '.'],
  'packages/kv-state-machine/src': [
    'bytes',
    'tasks',
    'engine',
    'engine/files',
    'engine/index',
    'engine/log',
    'engine/mvcc',
    'engine/checkpoint',
    'engine/gc',
    'engine/transfer',
    'commands',
    'cluster',
    'lease',
    'kv',
    'watch',
    'auth',
    'migration',
    'snapshot',
    'machine',
    'salvage',
    'recovery',
    'maintenance',
    'store',
    '.',
  ],
}

/** These files give access to the Raft state. `internal.ts` is among them, because it exports `stateOf`. */
const PROTOCOL_STATE = {
  name: 'only the protocol may access its state: add a query to Raft',
  from: {
    path: '^packages/raft-core/src/',
    pathNot: String.raw`^packages/raft-core/src/(protocol/|internal\.ts$)`,
  },
  to: { path: String.raw`^packages/raft-core/src/(internal|protocol/(inspect|state/state))\.ts$` },
}

/**
 * @param {string} baseDir The workspace root.
 * @param {string[]} sources Source directories, relative to `baseDir`.
 * @returns {Promise<string[]>} A description of each violation.
 */
export async function findWrongImports(baseDir, sources) {
  const { output } = await cruise(sources, {
    // Imports resolve to real paths, so no rule would match below a symbolic link.
    baseDir: realpathSync(baseDir),
    includeOnly: '^(packages|apps)/[^/]+/src/',
    tsPreCompilationDeps: true,
    skipAnalysisNotInRules: true,
    validate: true,
    ruleSet: {
      forbidden: [
        PROTOCOL_STATE,
        ...Object.entries(LAYERS).flatMap(toLayerRules),
        ...Object.entries(ORDERS).flatMap(toOrderRules),
      ],
    },
  })
  if (typeof output === 'string') throw new TypeError('dependency-cruiser returned no graph')
  return [
    ...output.summary.violations.map(({ from, to, rule }) => `${from} imports ${to}: ${rule.name}`),
    ...findCycles(toArrows(output.modules)),
  ]
}

/** @param {[string, string[][]]} tree */
function toLayerRules([root, layers]) {
  const within = (folder) => `^${root}/${folder}/`
  return layers.flatMap((layer, at) =>
    layer.map((folder) => ({
      name: `that is not in a layer below ${folder}`,
      from: { path: within(folder) },
      to: { path: layers.slice(at).flat().map(within), pathNot: within(folder) },
    })),
  )
}

/** @param {[string, string[]]} order */
function toOrderRules([root, folders]) {
  const filesIn = (some) => some.map((folder) => `^${posix.join(root, folder)}/[^/]+$`)
  const within = `^${root}/`
  const unlisted = 'its folder has no place in tooling/tasks/imports.js'
  return [
    ...folders.map((folder, at) => ({
      name: `that is not below ${folder}`,
      from: { path: filesIn([folder]) },
      to: { path: within, pathNot: filesIn(folders.slice(0, at + 1)) },
    })),
    { name: unlisted, from: { path: within, pathNot: filesIn(folders) }, to: {} },
  ]
}

/**
 * Builds the dependency graph used for cycle detection. Each import becomes an edge between two
 * entries of the same directory. For example, if `a/b/x.ts` imports `a/c/d/y.ts`, the edge is from
 * `a/b` to `a/c`.
 *
 * dependency-cruiser's own check is not enough, because it misses cycles through subdirectories.
 *
 * @returns {Map<string, Map<string, string>>} An example import for each edge.
 */
function toArrows(modules) {
  const arrows = new Map()
  const imported = new Set(modules.flatMap((each) => each.dependencies.map((to) => to.resolved)))
  for (const { source, dependencies } of modules) {
    // Entry points may import from any directory.
    if (/\/(index|internal)\.ts$/.test(source) && !imported.has(source)) continue
    for (const { resolved } of dependencies) {
      const paths = [source.split('/'), resolved.split('/')]
      const depth = paths[0].findIndex((name, at) => name !== paths[1][at]) + 1
      const [from, to] = paths.map((path) => path.slice(0, depth).join('/'))
      arrows.set(from, (arrows.get(from) ?? new Map()).set(to, `${source} imports ${resolved}`))
    }
  }
  return arrows
}

/** @param {Map<string, Map<string, string>>} arrows */
function* findCycles(arrows) {
  const seen = new Set()
  /** Depth-first search. An edge back to a node on `path` indicates a cycle. */
  function* visit(from, path) {
    if (seen.has(from)) return
    seen.add(from)
    for (const [to, reason] of arrows.get(from) ?? []) {
      const steps = [...path, { from, reason }]
      const start = steps.findIndex((step) => step.from === to)
      if (start < 0) yield* visit(to, steps)
      else
        yield [`a cycle through ${to}:`, ...steps.slice(start).map((step) => step.reason)].join(
          '\n  ',
        )
    }
  }
  for (const from of arrows.keys()) yield* visit(from, [])
}
