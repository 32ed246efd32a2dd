/**
 * `node tooling/tasks/run.js FILE [ARGUMENTS]` builds a program with turbo and runs it. For an app,
 * only the app and its dependencies are built. Other programs trigger a full workspace build.
 *
 * The program is imported into this process rather than run as a turbo task, so that stdio, Ctrl-C
 * and the exit code behave normally.
 */
import { resolve } from 'node:path'
import { pathToFileURL } from 'node:url'

// A static import of a missing package would fail before the check could run.
await import('./require-workspace.js')
const { build } = await import('@coracle/tooling-vitest/workspace')

const [file] = process.argv.slice(2)
if (file === undefined) throw new TypeError('name the file of a program')

if (build(file.match(/^apps\/[^/]+/) ?? [])) {
  process.argv.splice(1, 2, resolve(file))
  await import(pathToFileURL(file).href)
} else process.exitCode = 1
