/**
 * Bundles the server from the sources of the workspace's packages and what others publish, so that a clone
 * becomes a program in one step. What package.json has as dependencies is installed beside it.
 */
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'

const here = fileURLToPath(new URL('.', import.meta.url))
const packages = join(here, '../../packages')
const { dependencies, optionalDependencies } = manifestIn(here)

const shared = {
  absWorkingDir: here,
  outdir: 'dist',
  bundle: true,
  format: 'esm',
  platform: 'node',
  target: 'node20',
  alias: {
    ...sourcesOfWorkspace(),
    '@coracle/console/requests': join(here, '../console/src/requests.ts'),
  },
  external: Object.keys({ ...dependencies, ...optionalDependencies }),
  // Bundled CommonJS calls it.
  banner: {
    js: "import { createRequire as _of } from 'node:module'; const require = _of(import.meta.url)",
  },
  // Even with cached code, a start decodes and hashes every byte. Names and short lines keep stacks useful.
  minifyWhitespace: true,
  lineLimit: 120,
  metafile: true,
}

rmSync(join(here, 'dist'), { recursive: true, force: true })
const builds = await Promise.all([
  build({
    ...shared,
    entryPoints: {
      main: 'src/main.ts',
      'local-cluster': 'src/local-cluster.ts',
      client: 'src/deprecated.ts',
      'console-routes': 'src/console/routes.ts',
      colors: 'src/base/terminal/colors.ts',
      processes: 'src/tools/processes/index.ts',
    },
    splitting: true,
    plugins: [httpByRequire(), leaveTo('./client-commands.js', /\/client\/commands\.ts$/)],
  }),
  // Scripts start these in loops, and Node takes longer for thirty shared chunks than for one file.
  build({
    ...shared,
    entryPoints: { 'client-commands': 'src/client/commands.ts' },
    // Only `coracle console` needs the routes, and all other commands would have to parse them.
    plugins: [httpByRequire(), leaveTo('./console-routes.js', /\/console\/routes\.ts$/)],
  }),
])
const inputs = builds.flatMap(({ metafile }) => Object.keys(metafile.inputs))
// By their paths, like the packages: an install from git has no links within the workspace.
const { buildConsole } = await import(new URL('../console/build.js', import.meta.url).href)
const { formatLicenses } = await import(
  new URL('../../tooling/tasks/packing/licenses.js', import.meta.url).href
)
const ofConsole = await buildConsole(join(here, 'dist/console'))
const bundled = [...inputs, ...ofConsole.map((file) => `../console/${file}`)]
writeFileSync(
  join(here, 'dist/THIRD-PARTY-LICENSES'),
  formatLicenses(bundled.map((file) => join(here, file))),
)

/** Imports the source that fits the filter from a file of the other build. */
function leaveTo(path, filter) {
  return {
    name: 'leave-to',
    setup(bundler) {
      bundler.onResolve({ filter }, () => ({ path, external: true }))
    },
  }
}

/**
 * Loads `node:http` by `require`. An `import` evaluates all exports, and with them Node's `fetch`: a tenth of a
 * start.
 */
function httpByRequire() {
  return {
    name: 'http-by-require',
    setup(bundler) {
      bundler.onResolve({ filter: /^node:https?$/ }, ({ path, kind }) =>
        kind === 'import-statement' ? { path, namespace: 'http' } : undefined,
      )
      bundler.onLoad({ filter: /./, namespace: 'http' }, ({ path }) => ({
        contents: `module.exports = require('${path}')`,
      }))
    },
  }
}

/** Where the source of each entry point of the workspace's packages is, by what it is imported as. */
function sourcesOfWorkspace() {
  const entries = readdirSync(packages).flatMap((folder) => {
    const { name, exports, private: isPrivate } = manifestIn(join(packages, folder))
    if (isPrivate) return []
    return Object.entries(exports).map(([path, target]) => [
      join(name, path),
      join(packages, folder, target['@coracle/source']),
    ])
  })
  return Object.fromEntries(entries)
}

function manifestIn(folder) {
  return JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))
}
