/** Shared by `pnpm mutate`, unreached.js and `pnpm test:affected`. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, realpathSync, rmSync } from 'node:fs'
import { createRequire } from 'node:module'
import { constants, tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { parseArgs } from 'node:util'
import { ROOT } from '@coracle/tooling-vitest/workspace'

/** Returns the URL of a dependency of tooling/analysis, which is installed separately. */
export function resolveTool(name) {
  const require = createRequire(join(ROOT, 'tooling/analysis/package.json'))
  return pathToFileURL(require.resolve(name)).href
}

export function fail(message) {
  console.error(message)
  process.exit(2)
}

/** Passes the parsed command line to `convert`. Prints the usage for `--help` and after an error. */
export function readOptions(usage, options, convert) {
  if (process.argv.includes('--help')) {
    console.log(usage)
    process.exit()
  }
  try {
    const { values, positionals } = parseArgs({ options, allowPositionals: true })
    return convert(values, positionals)
  } catch (error) {
    return fail(`${error.message}\n\n${usage}`)
  }
}

export function parseInteger(name, text, min) {
  if (!/^\d{1,15}$/.test(text) || Number(text) < min)
    throw new TypeError(`--${name} must be an integer of at least ${min}, not ${text}`)
  return Number(text)
}

let running

/** Creates a directory that is deleted on exit. A signal first stops the program in `runNode`. */
export function temporaryDirectory(prefix) {
  const directory = realpathSync(mkdtempSync(join(tmpdir(), prefix)))
  process.on('exit', () => {
    killRunning()
    rmSync(directory, { recursive: true, force: true, maxRetries: 5 })
  })
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'])
    process.on(signal, () => process.exit(128 + constants.signals[signal]))
  return directory
}

/**
 * Runs Node.js and returns true on success. The program gets its own process group, because a mutant
 * can leave processes in an infinite loop.
 */
export async function runNode(args, options) {
  const stdio = ['ignore', 'inherit', 'inherit']
  running = spawn(process.execPath, args, { stdio, detached: true, ...options })
  const [code] = await once(running, 'exit')
  killRunning()
  return code === 0
}

function killRunning() {
  try {
    if (running) process.kill(-running.pid, 'SIGKILL')
  } catch {
    // The group is empty, or the platform has no process groups.
    running.kill('SIGKILL')
  }
  running = undefined
}
