import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { quoted } from '../text/quoted.ts'

/**
 * Returns the shell command that runs this program: `coracle` if it is on the PATH, otherwise Node
 * and the script path.
 */
export function invocation(program: string = process.argv[1] ?? ''): string {
  // Skip node_modules directories, which package managers add to the PATH only temporarily.
  const isInstalled = (process.env['PATH'] ?? '')
    .split(delimiter)
    .some(
      (directory) => !directory.includes('node_modules') && existsSync(join(directory, 'coracle')),
    )
  if (isInstalled) return 'coracle'
  const command = `${quoted(process.argv0)} ${quoted(program)}`
  // Without its call operator, PowerShell treats a quoted program as a string.
  return process.platform === 'win32' && command.startsWith("'") ? `& ${command}` : command
}

/** Returns the shell command that sets an environment variable. `value` must need no escaping. */
export function assignment(name: string, value: string): string {
  return process.platform === 'win32' ? `$env:${name} = '${value}'` : `export ${name}=${value}`
}
