import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { quoted } from '../text/quoted.ts'

/** What runs this program in another terminal: `coracle` only if it is installed. */
export function invocation(program: string = process.argv[1] ?? ''): string {
  // A package manager puts its folders on the PATH for one command only.
  const isInstalled = (process.env['PATH'] ?? '')
    .split(delimiter)
    .some((folder) => !folder.includes('node_modules') && existsSync(join(folder, 'coracle')))
  return isInstalled ? 'coracle' : `${quoted(process.argv0)} ${quoted(program)}`
}
