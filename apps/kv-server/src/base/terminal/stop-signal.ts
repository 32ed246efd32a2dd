/**
 * Aborts at SIGINT or SIGTERM, with that name as its reason. Further signals are ignored, since Ctrl-C may
 * arrive twice: from the terminal, and from a parent such as pnpm.
 */
export function stopSignal(): AbortSignal {
  const controller = new AbortController()
  const stop = (name: NodeJS.Signals): void => controller.abort(name)
  process.on('SIGINT', stop).on('SIGTERM', stop)
  return controller.signal
}
