/** Passed in by the dispatcher, so that commands do not have to import the dispatcher. */
export interface CommandContext {
  /** The path of the main program, which starts a member. */
  readonly program: string
  /** Valid command names. */
  readonly commands: readonly string[]
}

/** Resolves with the exit code. Rejects with a `UsageError` for invalid arguments. */
export type Run = (args: readonly string[], context: CommandContext) => Promise<number>
