/**
 * Before the first script of a fresh clone, pnpm installs the dependencies without printing anything.
 * This message explains the wait. It is written to the terminal device, because pnpm hides the
 * output of this script.
 */
import { writeFileSync } from 'node:fs'

const TERMINAL = process.platform === 'win32' ? '\\\\.\\CON' : '/dev/tty'

try {
  writeFileSync(
    TERMINAL,
    'Installing what Coracle is built with: a minute or two the first time ...\n',
  )
} catch {
  // There is no terminal.
}
