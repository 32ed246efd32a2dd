/** What the dispatcher knows, and a command cannot find out without importing it. */
export interface CommandContext {
  /** The path of the main program, which starts a member. */
  readonly program: string
  /** The words that are accepted as the first argument. */
  readonly commands: readonly string[]
}

/** Resolves with the exit code. Rejects with a `UsageError` for invalid arguments. */
export type Run = (args: readonly string[], context: CommandContext) => Promise<number>
