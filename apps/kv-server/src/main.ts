#!/usr/bin/env node
/**
 * Starts a member, or runs a command from `commands.ts`.
 *
 * | exit code | meaning |
 * |---|---|
 * | 0 | stopped by SIGTERM or SIGINT, or removed from the cluster |
 * | 1 | startup or runtime failure (see the last log line), or invalid `--config-file` |
 * | 2 | invalid command, flag, environment variable or combination (see stderr) |
 */
import * as nodeModule from 'node:module'
import { basename, join } from 'node:path'
import { fileURLToPath } from 'node:url'

const LEAST_NODE = [20, 19] as const

// Check the Node version before importing modules that may fail to load on older versions.
const [major = 0, minor = 0] = process.versions.node.split('.').map(Number)
if (major < LEAST_NODE[0] || (major === LEAST_NODE[0] && minor < LEAST_NODE[1])) {
  const wanted = `requires Node ${LEAST_NODE.join('.')} or newer, not ${process.versions.node}`
  process.stderr.write(`coracle: ${wanted}: see https://nodejs.org/en/download\n`)
  process.exit(1)
}

// The compile cache speeds up subsequent runs. It is unavailable on Node 20, and is not written if
// the directory is read-only.
const { enableCompileCache, flushCompileCache } = nodeModule as {
  readonly enableCompileCache?: (directory: string) => unknown
  readonly flushCompileCache?: () => void
}
enableCompileCache?.(join(import.meta.dirname, '../compile-cache'))

const { runCommand } = await import('./run-command.ts')
const program = fileURLToPath(import.meta.url)
// Flush the compile cache as soon as the command is loaded. Node normally writes the cache on exit,
// so it would be lost on SIGKILL.
const [, calledAs = '', ...args] = process.argv
process.exit(
  await runCommand(args, { program, name: basename(calledAs), onLoaded: flushCompileCache }),
)
