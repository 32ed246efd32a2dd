/* eslint-disable no-restricted-properties -- replaces process.emitWarning */
/** Keeps the warnings that a test provokes out of the output of a test run. */

/**
 * Collects the process warnings that match `pattern`, until the result is disposed. Other warnings
 * are still printed.
 */
export function captureWarnings(pattern: RegExp): Disposable & { readonly messages: string[] } {
  // eslint-disable-next-line typescript/unbound-method -- it is called with `process` below
  const { emitWarning } = process
  const messages: string[] = []
  process.emitWarning = (warning: string | Error, ...details: unknown[]) => {
    const message = typeof warning === 'string' ? warning : warning.message
    if (pattern.test(message)) messages.push(message)
    else Reflect.apply(emitWarning, process, [warning, ...details])
  }
  return {
    messages,
    [Symbol.dispose]() {
      process.emitWarning = emitWarning
    },
  }
}
