import { isatty } from 'node:tty'
import pc from 'picocolors'

const STDOUT = 1

/** Colours for terminals that support them. Pipes, also in CI, get plain text. */
export const colors: ReturnType<typeof pc.createColors> = pc.createColors(
  isatty(STDOUT) && pc.isColorSupported,
)
