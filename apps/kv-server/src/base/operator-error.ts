/**
 * A failure that an operator can act on. Its message is complete: one line that says what happened and what to
 * do, which `explain` prints without the causes. A subclass exists only where a caller must tell it from others.
 */
export class OperatorError extends Error {
  override readonly name: string = 'OperatorError'
}
