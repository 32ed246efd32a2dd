#!/usr/bin/env node
/** The legacy entry point for `coracle cluster`, kept for compatibility. */
import { fileURLToPath } from 'node:url'
import { runCommand } from './run-command.ts'

const program = fileURLToPath(new URL('main.js', import.meta.url))
process.exit(await runCommand(['cluster', ...process.argv.slice(2)], { program }))
