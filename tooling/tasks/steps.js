/** Starts the programs that the scripts of the workspace are made of: turbo, Vitest and others. */
import { spawn } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { ROOT, withDependencies } from './workspace.js'

/** The counts of a run that ended before any test was counted. */
const NOTHING_RAN = { passed: 0, failed: 1, skipped: 0 }

/**
 * Builds, runs the tests, and returns the counts that summary-reporter.js has sent. A run that went
 * wrong always counts at least one failure, even if no test failed: the build may have failed, no
 * test may have been found, or Vitest may have crashed.
 */
export async function buildAndTest(build, tests) {
  if (!(await build()).ok) return NOTHING_RAN
  const { ok, counts } = await tests()
  if (counts === null) return NOTHING_RAN
  return ok || counts.failed > 0 ? counts : { ...counts, failed: 1 }
}

/** What a terminal shows while a task runs. */
const UNDER_WAY = {
  build: 'Building Coracle: up to a minute the first time ...',
  typecheck: 'Checking types ...',
}

/**
 * Runs a task of turbo.json, and prints its output only if it fails. With `folders`, the task runs
 * for these packages and for those that they need; without, for the whole workspace.
 */
export async function turbo(task, folders = []) {
  const options = ['run', task, `--cwd=${ROOT}`, '--output-logs=errors-only']
  options.push('--continue=dependencies-successful')
  options.push(...withDependencies(folders).map((folder) => `--filter=./${folder}`))
  const [shown, taken] = process.stderr.isTTY ? [UNDER_WAY[task] ?? '', '\r\x1b[K'] : ['', '']
  process.stderr.write(shown)
  const ended = await run(process.execPath, [bin('turbo', 'bin/turbo'), ...options], 'pipe')
  process.stderr.write(taken)
  if (!ended.ok) process.stderr.write(ended.output)
  return ended
}

/** Runs vitest once. */
export function vitest(args, output = 'inherit') {
  return run(process.execPath, [bin('vitest', 'vitest.mjs'), 'run', ...args], output)
}

/**
 * Runs a program to its end. Resolves with whether it succeeded, with what it printed if `output` is
 * `pipe`, and with the counts of tests if it sent any.
 */
export function run(program, args, output) {
  return new Promise((resolve) => {
    const child = spawn(program, args, {
      stdio: ['inherit', output, output, 'ipc'],
      env: { ...process.env, TURBO_TELEMETRY_DISABLED: '1' },
    })
    const printed = []
    child.stdout?.on('data', (chunk) => printed.push(chunk))
    child.stderr?.on('data', (chunk) => printed.push(chunk))
    let counts = null
    child.on('message', (message) => {
      counts = message.counts ?? counts
    })
    // Ctrl-C reaches the child directly. This process stays alive, to report how the child ended.
    const wait = () => {}
    const terminate = () => child.kill()
    process.on('SIGINT', wait).on('SIGTERM', terminate)
    const end = (ok) => {
      process.off('SIGINT', wait).off('SIGTERM', terminate)
      resolve({ ok, counts, output: Buffer.concat(printed) })
    }
    child.on('error', (error) => {
      printed.push(Buffer.from(`${program}: ${error.message}\n`))
      end(false)
    })
    child.on('close', (code) => end(code === 0))
  })
}

/** The path of a file in a package that is installed at the root of the workspace. */
export function bin(name, path) {
  return fileURLToPath(new URL(`../../node_modules/${name}/${path}`, import.meta.url))
}
