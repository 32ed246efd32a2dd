/**
 * An error that an operator can fix. The message must describe both the problem and the fix in one
 * line, because the error's causes are not printed. Add a subclass only if a caller needs to catch
 * a specific error.
 */
export class OperatorError extends Error {
  override readonly name: string = 'OperatorError'
}
