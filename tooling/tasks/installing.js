/**
 * Prints a progress message while pnpm silently installs dependencies in a fresh clone. Writes
 * directly to the terminal device, because pnpm hides this script's stdout.
 */
import { writeFileSync } from 'node:fs'

const TERMINAL = process.platform === 'win32' ? '\\\\.\\CON' : '/dev/tty'

try {
  writeFileSync(
    TERMINAL,
    'Installing what Coracle is built with: a minute or two the first time ...\n',
  )
} catch {
  // Skip the message if no terminal is attached.
}
