/**
 * An operation in a recorded history, as observed by its client.
 *
 * Timestamps can use any unit, but must come from the same monotonic clock. If one operation
 * returns at the instant another is called, they are treated as concurrent.
 */
export interface Operation<Input, Output> {
  readonly input: Input
  /** The time at which the client sent the request, before the operation took effect. */
  readonly calledAt: number
  /**
   * The time at which the client received the result. Use `Infinity` if the outcome is unknown,
   * meaning that the operation may take effect at any time after the call, or never. Omit
   * operations that definitely failed from the history.
   */
  readonly returnedAt: number
  /** The result, or undefined if it is unknown. */
  readonly output: Output | undefined
  /** A client label to show in counterexamples. */
  readonly client?: string | number
}
