/**
 * `pnpm check [NAME...] [TURBO OPTIONS]` runs the named static checks, or all of them. Options such
 * as `--filter @coracle/tables` and `--affected` are passed to turbo.
 */
import { spawnSync } from 'node:child_process'

const TASKS = new Map([
  ['types', ['typecheck']],
  ['lint', ['lint', 'lint:root']],
  ['format', ['format:check']],
  ['boundaries', ['boundaries']],
  ['unused', ['unused']],
])

const args = process.argv.slice(2)
const hasNames = args.length > 0 && !args[0].startsWith('-')
const expanded = [...(hasNames ? [] : TASKS.keys()), ...args].flatMap(
  (arg) => TASKS.get(arg) ?? arg,
)
const command = ['node_modules/turbo/bin/turbo', 'run', '--continue=always', ...expanded]
process.exitCode = spawnSync(process.execPath, command, { stdio: 'inherit' }).status ?? 1
