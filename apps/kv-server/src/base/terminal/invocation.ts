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
  return isInstalled ? 'coracle' : `${quoted(process.argv0)} ${quoted(program)}`
}
