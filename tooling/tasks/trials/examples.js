/** The beginnings of the READMEs, which are what a new user tries first. */
import { match } from 'node:assert/strict'
import { readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { findBlocks, findInstallLines } from '../markdown.js'

export const REPLICA_EXAMPLE = { ...readExample('replica'), prints: /^1$/m }

/** The examples that are tried with every package manager, runtime and test runner. */
export const MAIN_EXAMPLES = [
  { ...readExample('tables'), prints: /A1.*ada/s },
  REPLICA_EXAMPLE,
  { ...readExample('coordination'), prints: /^paid with token \d+$/m },
]

/** The install line and the first example of a library's README. */
function readExample(name) {
  const page = readFileSync(`packages/${name}/README.md`, 'utf8')
  return { name, install: findInstallLines(page)[0].command, code: findBlocks(page, ['js'])[0] }
}

/** `runtime` is the command that runs a file, such as `node`. */
export async function runExample(project, { name, code, prints }, runtime) {
  project.write(`${name}.mjs`, code)
  removeData(project)
  match(await project.run(`${runtime} ${name}.mjs`), prints)
}

/** The example of `replica` would go on counting where its last run ended. */
export function removeData(project) {
  rmSync(join(project.folder, 'data'), { recursive: true, force: true })
}

/** Splits a module into its imports and the rest, which can then be the body of a function. */
export function splitImports(code) {
  const IMPORT = /^import .*\n/gm
  return { imports: code.match(IMPORT).join(''), body: code.replaceAll(IMPORT, '') }
}
