/** The codes of the client libraries. They do not depend on raft-core, which emits all other warnings. */
export type WarningCode = 'BACKGROUND_ERROR' | 'CALLBACK_FAILED' | 'MIRROR_STOPPED'

/**
 * Emits a process warning. It takes a string, because Node rejects an Error that was created in
 * another VM context, as happens under Jest.
 */
export function emitWarning(message: string, code: WarningCode): void {
  // eslint-disable-next-line no-restricted-properties -- all client warnings are emitted here
  process.emitWarning(message, 'CoracleWarning', code)
}

/** The default for an `onError` option. */
export function warnOfError(error: Error): void {
  emitWarning(error.message, 'BACKGROUND_ERROR')
}
