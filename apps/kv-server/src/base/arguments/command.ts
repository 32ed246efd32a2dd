/**
 * CLI metadata passed to every command, so that commands do not need a circular import of the
 * dispatcher.
 */
export interface CommandContext {
  /** The path of the `coracle` entry script, used to spawn member processes. */
  readonly program: string
  /** Valid command names. */
  readonly commands: readonly string[]
}

/**
 * Runs a command and resolves with its exit code. Rejects with a `UsageError` for invalid
 * arguments.
 */
export type Run = (args: readonly string[], context: CommandContext) => Promise<number>
