/**
 * Adds a CommonJS build to a packed library, for Jest and for TypeScript projects that emit
 * `require`.
 *
 * The `cjs` directory mirrors `dist`, including declarations. A nested package.json marks it as
 * CommonJS, so file names and relative imports stay the same.
 */
import { cpSync, existsSync, writeFileSync } from 'node:fs'
import { isBuiltin } from 'node:module'
import { join, resolve } from 'node:path'
import { build } from 'esbuild'
import { listFiles, readManifest, writeManifest } from './archive.js'
import { formatLicenses } from './licenses.js'

/**
 * Polyfills `Symbol.dispose` and `Symbol.asyncDispose`, which are missing in Jest 29's VM context
 * on Node 20. This code is prepended to each file, so it must start with 'use strict' to preserve
 * strict mode.
 */
const PRELUDE = `'use strict';
Symbol.dispose ??= Symbol.for('nodejs.dispose');
Symbol.asyncDispose ??= Symbol.for('nodejs.asyncDispose');`

/**
 * Adds a CommonJS build to the extracted package in the `content` directory. `folder` is the
 * package's source directory in the workspace.
 */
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

/** Converts built ES modules to CommonJS and returns the input file paths. */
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
    // Convert `import()` to `require`, because Jest supports `import()` only with an experimental
    // Node flag.
    supported: { 'dynamic-import': false },
    // CommonJS has no `import.meta.url`. The libraries use it only as the argument to
    // `createRequire`, where `__filename` works too.
    define: { 'import.meta.url': '__filename' },
    logOverride: { 'empty-import-meta': 'error' },
    plugins: [bundleOnlyEsmDependencies(folder)],
    metafile: true,
  })
  return Object.keys(metafile.inputs).map((file) => resolve(folder, file))
}

/** Bundles ESM-only dependencies, because Jest cannot `require` them. */
function bundleOnlyEsmDependencies(folder) {
  const hasOnlyEsm = (specifier) => {
    if (isBuiltin(specifier) || /^(\.|@coracle\/)/.test(specifier)) return false
    const [name] = /^(@[^/]+\/)?[^/]+/.exec(specifier)
    // With pnpm's `hoisted` layout, dependencies are in the workspace root.
    const installed = [folder, '.'].map((each) => join(each, 'node_modules', name)).find(existsSync)
    const { type, exports } = readManifest(installed)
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
      // Avoid the dual package hazard: Node uses this condition to load the ES module for both
      // `import` and `require`.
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
    // Fallback fields for TypeScript's `moduleResolution: node10`, which ignores `exports`.
    main: inCjs(manifest.exports['.'].default),
    types: inCjs(manifest.exports['.'].types),
    ...(subpaths.length > 0 && { typesVersions: { '*': Object.fromEntries(subpaths) } }),
  }
}
