import { execSync } from 'node:child_process'
import { defineConfig } from 'tsup'

/**
 * The build of a library: ES modules, one file per entry point, and a declaration per source file.
 *
 * @param {Record<string, string>} entry file to build per sub-path of the package
 * @param {import('tsup').Options} [options] what a package does differently
 */
export function library(entry, options = {}) {
  const declarations = { name: 'declarations', buildEnd: () => declare(Object.values(entry)) }
  return bundle(entry, { platform: 'neutral', plugins: [declarations], ...options })
}

/** The build of an application, which runs on Node only. */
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
 * `pnpm check` checks the types, and sees to it that every export states its own. So a declaration
 * follows from its source file, and needs none of the package's settings.
 */
function declare(files) {
  const what = '--declaration --declarationMap --emitDeclarationOnly --rootDir src --outDir dist'
  const how = '--ignoreConfig --noCheck --isolatedDeclarations --module nodenext --lib esnext'
  execSync(`tsc ${what} ${how} ${files.join(' ')}`, { stdio: 'inherit' })
}
