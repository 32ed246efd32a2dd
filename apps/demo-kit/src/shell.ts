/** The commands that a demo prints for the user's shell, which is PowerShell on Windows. */
const IS_WINDOWS = process.platform === 'win32'

/** In Windows PowerShell, `curl` is an alias for `Invoke-WebRequest`. */
export const CURL: string = IS_WINDOWS ? 'curl.exe' : 'curl'
/** Crashes the process whose ID follows. */
export const KILL: string = IS_WINDOWS ? 'Stop-Process' : 'kill -9'

/** Whether an exit code results from `KILL`. Windows has no signals, and reports an unsigned -1. */
export function wasKilled(exitCode: number | null): boolean {
  return exitCode === null || exitCode === 2 ** 32 - 1
}
