import { execSync } from 'node:child_process'
import { defineConfig } from 'tsup'

/** Node 20 does not define these symbols in a VM context, as in Jest and in Vitest's `vmThreads`. */
const SYMBOLS = `Symbol.dispose ??= Symbol.for('nodejs.dispose');
Symbol.asyncDispose ??= Symbol.for('nodejs.asyncDispose');`

/**
 * Build configuration for a library: one ES module per entry point and one declaration file per
 * source file.
 *
 * @param {Record<string, string>} entry Source file for each package subpath.
 * @param {import('tsup').Options} [options] Package-specific overrides.
 */
export function library(entry, options = {}) {
  const declarations = { name: 'declarations', buildEnd: () => declare(Object.values(entry)) }
  return bundle(entry, {
    platform: 'neutral',
    plugins: [declarations],
    banner: { js: SYMBOLS },
    ...options,
  })
}

/** Build configuration for a Node application. */
export function application(entry, options = {}) {
  return bundle(entry, { platform: 'node', ...options })
}

function bundle(entry, options) {
  return defineConfig({
    entry,
    format: 'esm',
    target: 'node20',
    sourcemap: true,
    clean: true,
    silent: true,
    ...options,
  })
}

/**
 * Emits declaration files. Skips type checking and ignores the package's tsconfig, because
 * `pnpm check` already checks types and enforces `isolatedDeclarations`.
 */
function declare(files) {
  const what = '--declaration --declarationMap --emitDeclarationOnly --rootDir src --outDir dist'
  const how = '--ignoreConfig --noCheck --isolatedDeclarations --module nodenext --lib esnext'
  execSync(`tsc ${what} ${how} ${files.join(' ')}`, { stdio: 'inherit' })
}
