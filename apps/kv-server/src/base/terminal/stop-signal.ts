/**
 * Returns a signal that aborts on SIGINT or SIGTERM, with the signal name as the reason. Later
 * signals are ignored, because both the terminal and a parent process such as pnpm may deliver
 * Ctrl-C.
 */
export function stopSignal(): AbortSignal {
  const controller = new AbortController()
  const stop = (name: NodeJS.Signals): void => controller.abort(name)
  process.on('SIGINT', stop).on('SIGTERM', stop)
  return controller.signal
}
