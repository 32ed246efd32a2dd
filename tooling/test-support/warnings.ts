/* eslint-disable no-restricted-properties -- replaces process.emitWarning */
/** Keeps the warnings that a test provokes out of the output of a test run. */

/** Some packages compile their tests without Node's types, so this file declares what it uses. */
interface Host {
  readonly process: { emitWarning: (warning: string | Error, ...details: unknown[]) => void }
}

const { process } = globalThis as unknown as Host

/**
 * Collects the process warnings that match `pattern`, until the result is disposed. Other warnings
 * are still printed.
 */
export function captureWarnings(pattern: RegExp): Disposable & { readonly messages: string[] } {
  const { emitWarning } = process
  const messages: string[] = []
  process.emitWarning = (warning, ...details) => {
    const message = typeof warning === 'string' ? warning : warning.message
    if (pattern.test(message)) messages.push(message)
    else emitWarning(warning, ...details)
  }
  return {
    messages,
    [Symbol.dispose]() {
      process.emitWarning = emitWarning
    },
  }
}
