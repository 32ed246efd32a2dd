/**
 * An error that an operator can act on. The message is one self-contained line that describes the
 * problem and the remedy, so `explain` omits the causes. Add a subclass only if a caller needs to
 * distinguish it.
 */
export class OperatorError extends Error {
  override readonly name: string = 'OperatorError'
}
