/**
 * `node tooling/tasks/run.js FILE [ARGUMENTS]`: has turbo build what a program needs, and runs the
 * program. An app needs its own package and the packages that it depends on. Any other program, such
 * as a task of this folder, needs the whole workspace.
 *
 * The program is not a task of turbo itself, because turbo would stand between it and the terminal.
 * It is imported into this process, so its input, its output, Ctrl-C and its exit code are just as if
 * Node had started it.
 */
import { resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { build } from '@coracle/tooling-vitest/workspace'

const [file] = process.argv.slice(2)
if (file === undefined) throw new TypeError('name the file of a program')

if (build(file.match(/^apps\/[^/]+/) ?? [])) {
  process.argv.splice(1, 2, resolve(file))
  await import(pathToFileURL(file).href)
} else process.exitCode = 1
