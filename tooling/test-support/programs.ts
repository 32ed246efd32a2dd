/** Conditions for `test.runIf`. A run names the tests that it left out, and CI fails on them. */
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'

export function isInstalled(program: string): boolean {
  return (process.env['PATH'] ?? '')
    .split(delimiter)
    .some((folder) => existsSync(join(folder, program)))
}

/** Whether `script` of util-linux can give a program a terminal. */
export function hasTerminals(): boolean {
  return isInstalled('script') && spawnSync('script', ['--version']).stdout.includes('util-linux')
}
