/** Loads and runs the introductory examples from package READMEs. */
import { match } from 'node:assert/strict'
import { readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { findBlocks, findInstallLines } from '../markdown.js'
import { stripTypes } from '../strip-types.js'

export const REPLICA_EXAMPLE = { ...readExample('replica'), prints: /^1$/m }

/** Examples tested with every package manager, runtime and test runner. */
export const MAIN_EXAMPLES = [
  { ...readExample('tables'), prints: /A1.*ada/s },
  REPLICA_EXAMPLE,
  { ...readExample('coordination'), prints: /^paid with token \d+$/m },
]

/**
 * Reads the install command and the first example from a package's README. Converts the example to
 * JavaScript.
 */
function readExample(name) {
  const page = readFileSync(`packages/${name}/README.md`, 'utf8')
  return {
    name,
    install: findInstallLines(page)[0].command,
    code: stripTypes(findBlocks(page, ['ts'])[0]),
  }
}

/** Runs an example and checks its output. `runtime` is the command to use, for example `node`. */
export async function runExample(project, { name, code, prints }, runtime) {
  project.write(`${name}.mjs`, code)
  removeData(project)
  match(await project.run(`${runtime} ${name}.mjs`), prints)
}

/**
 * Deletes the data directory, so that the counter in the `replica` example starts from zero on each
 * run.
 */
export function removeData(project) {
  rmSync(join(project.folder, 'data'), { recursive: true, force: true })
}

/** Splits a module into its imports and a body that can be wrapped in a function. */
export function splitImports(code) {
  const IMPORT = /^import [^;]*;\n/gm
  return { imports: code.match(IMPORT).join(''), body: code.replaceAll(IMPORT, '') }
}
