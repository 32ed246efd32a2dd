/** The sequential specification of the object under test. */
export interface Model<State, Input, Output> {
  /** The state before the first operation. States are immutable: `step` returns a new one. */
  readonly initial: State
  /**
   * Applies an operation. Returns `{ state }` with the new state, or null if the output is
   * impossible in the given state. An undefined `output` is unknown and matches any result.
   */
  step(state: State, input: Input, output: Output | undefined): { readonly state: State } | null
  /**
   * Returns a key for the state. Two states must have the same key if and only if they are equal.
   */
  identify(state: State): string
  /**
   * Returns the partition key of an operation. Each object is checked independently, because
   * linearizability is a local property. By default, all operations apply to a single object.
   */
  objectOf?(input: Input): string
  /** Formats an operation for display. Defaults to JSON. */
  describe?(input: Input, output: Output | undefined): string
}
