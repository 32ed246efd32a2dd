/**
 * SIGHUP, which says that the terminal is gone. `nohup` has it ignored, but Node undoes that at its start
 * and leaves no trace. What remains of `nohup` is that no standard stream is a terminal.
 */
import { isatty } from 'node:tty'

/** Only GNU's `nohup` also redirects the input. */
const STREAMS = process.platform === 'linux' ? [0, 1, 2] : [1, 2]

/** As of the start: a terminal that has hung up is none any more. */
export const IS_ON_TERMINAL: boolean = STREAMS.some((fd) => isatty(fd))

/** The signals that ask a command to end. */
export const ENDING_SIGNALS: readonly NodeJS.Signals[] = IS_ON_TERMINAL
  ? ['SIGINT', 'SIGTERM', 'SIGHUP']
  : ['SIGINT', 'SIGTERM']

/** Ignores SIGHUP, unless the command uses a terminal. */
export function surviveHangUp(): void {
  if (!IS_ON_TERMINAL) process.on('SIGHUP', () => {})
}
