/**
 * Makes commands work under `nohup`. Node resets signal dispositions at startup, so SIGHUP must be
 * ignored explicitly. We assume that `nohup` is in use if no standard stream is a terminal.
 */
import { isatty } from 'node:tty'

/** The file descriptors that `nohup` redirects. GNU `nohup` also redirects stdin. */
const STREAMS = process.platform === 'linux' ? [0, 1, 2] : [1, 2]

/**
 * Whether the process is attached to a terminal. It is evaluated at startup, because `isatty`
 * returns false after a hangup.
 */
export const IS_ON_TERMINAL: boolean = STREAMS.some((fd) => isatty(fd))

/** The signals that terminate a command. */
export const TERMINATION_SIGNALS: readonly NodeJS.Signals[] = IS_ON_TERMINAL
  ? ['SIGINT', 'SIGTERM', 'SIGHUP']
  : ['SIGINT', 'SIGTERM']

/** Ignores SIGHUP unless the process is attached to a terminal. */
export function surviveHangUp(): void {
  if (!IS_ON_TERMINAL) process.on('SIGHUP', () => {})
}
