/**
 * Adds CommonJS to a packed library, for Jest and for TypeScript projects that compile to `require`.
 *
 * The folder `cjs` mirrors `dist` file for file, declarations included. Its own package.json makes
 * these files CommonJS, so they keep their names and the imports between them need no change.
 */
import { cpSync, writeFileSync } from 'node:fs'
import { isBuiltin } from 'node:module'
import { join, resolve } from 'node:path'
import { build } from 'esbuild'
import { listFiles, readManifest, writeManifest } from './archive.js'
import { formatLicenses } from './licenses.js'

/**
 * Node 20 defines the two symbols of disposal in its main context only, and Jest 29 runs tests in another.
 * These are Node's own values. The directive is repeated here, because it counts only at the top of a file.
 */
const PRELUDE = `'use strict';
Symbol.dispose ??= Symbol.for('nodejs.dispose');
Symbol.asyncDispose ??= Symbol.for('nodejs.asyncDispose');`

/** `content` is the packed library, and `folder` is its place in the workspace. */
export async function addCommonJs(content, folder) {
  const cjs = join(content, 'cjs')
  const files = listFiles(join(content, 'dist'))
  const modules = files.filter((file) => file.endsWith('.js'))
  const bundled = await convertModules(modules, { folder, outdir: cjs })
  for (const file of files.filter((each) => /\.d\.ts(\.map)?$/.test(each)))
    cpSync(join(content, 'dist', file), join(cjs, file))
  writeManifest(cjs, { type: 'commonjs', sideEffects: false })
  const licenses = formatLicenses(bundled)
  if (licenses !== '') writeFileSync(join(cjs, 'THIRD-PARTY-LICENSES'), licenses)
  writeManifest(content, withBothFormats(readManifest(content)))
}

/** Converts the modules that the workspace has built, and returns the paths of all files it read. */
async function convertModules(modules, { folder, outdir }) {
  const { metafile } = await build({
    absWorkingDir: resolve(folder),
    entryPoints: modules.map((file) => `dist/${file}`),
    outbase: 'dist',
    outdir,
    bundle: true,
    format: 'cjs',
    platform: 'node',
    target: 'node20',
    banner: { js: PRELUDE },
    // Jest refuses `import()` unless Node has an experimental flag.
    supported: { 'dynamic-import': false },
    // Its one use is as the argument of `createRequire`, which also accepts a path.
    define: { 'import.meta.url': '__filename' },
    logOverride: { 'empty-import-meta': 'error' },
    plugins: [bundleOnlyEsmDependencies(folder)],
    metafile: true,
  })
  return Object.keys(metafile.inputs).map((file) => resolve(folder, file))
}

/** Jest cannot `require` a dependency that has only ES modules, so such a one is copied into ours. */
function bundleOnlyEsmDependencies(folder) {
  const hasOnlyEsm = (specifier) => {
    if (isBuiltin(specifier) || /^(\.|@coracle\/)/.test(specifier)) return false
    const [name] = /^(@[^/]+\/)?[^/]+/.exec(specifier)
    const { type, exports } = readManifest(join(folder, 'node_modules', name))
    return type === 'module' && !JSON.stringify(exports ?? {}).includes('"require"')
  }
  return {
    name: 'bundle-only-esm-dependencies',
    setup(bundler) {
      bundler.onResolve({ filter: /./ }, ({ path, kind, importer }) => {
        const isOurs = kind !== 'entry-point' && !/[\\/]node_modules[\\/]/.test(importer)
        return isOurs && !hasOnlyEsm(path) ? { path, external: true } : undefined
      })
    },
  }
}

function withBothFormats(manifest) {
  const inCjs = (path) => path.replace('./dist/', './cjs/')
  const entries = Object.entries(manifest.exports)
  const exports = entries.map(([path, { types, default: esm }]) => [
    path,
    {
      types: { require: inCjs(types), default: types },
      // Node can `require` ES modules and matches this condition, so a process that both imports
      // and requires a library loads it once.
      'module-sync': esm,
      require: inCjs(esm),
      default: esm,
    },
  ])
  const subpaths = entries
    .filter(([path]) => path !== '.')
    .map(([path, { types }]) => [path.slice('./'.length), [inCjs(types)]])
  return {
    ...manifest,
    files: [...manifest.files, 'cjs'],
    exports: { ...Object.fromEntries(exports), './package.json': './package.json' },
    // TypeScript's `moduleResolution: node10` does not read `exports`.
    main: inCjs(manifest.exports['.'].default),
    types: inCjs(manifest.exports['.'].types),
    ...(subpaths.length > 0 && { typesVersions: { '*': Object.fromEntries(subpaths) } }),
  }
}
