import { isatty } from 'node:tty'
import pc from 'picocolors'

const STDOUT = 1

/** Terminal colours. Disabled for piped output, even in CI. */
export const colors: ReturnType<typeof pc.createColors> = pc.createColors(
  isatty(STDOUT) && pc.isColorSupported,
)
