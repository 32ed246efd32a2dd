/**
 * Returns an AbortSignal that fires on the first SIGINT or SIGTERM, with the signal name as its
 * reason. Repeated signals are ignored, because Ctrl-C may arrive twice: from the terminal and from
 * a parent process such as pnpm.
 */
export function stopSignal(): AbortSignal {
  const controller = new AbortController()
  const stop = (name: NodeJS.Signals): void => controller.abort(name)
  process.on('SIGINT', stop).on('SIGTERM', stop)
  return controller.signal
}
