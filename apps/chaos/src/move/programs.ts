/** Helpers for running CLI commands. */
import { Child, coracle, describeExit } from '@coracle/tooling-processes'

/**
 * Timeout for a CLI command. If a migration never catches up, the run fails and prints the
 * replication lag.
 */
const LONGEST_COMMAND_MS = 600_000

export function startCoracle(...args: readonly string[]): Child {
  return new Child([...coracle().command, ...args])
}

/** Returns the program's output. Rejects on an unexpected exit code or a timeout. */
export async function outputOf(program: Child, expected = 0): Promise<string> {
  const overdue = setTimeout(() => program.kill('SIGKILL'), LONGEST_COMMAND_MS)
  const exit = await program.exited
  clearTimeout(overdue)
  if (exit.code !== expected)
    throw new Error(`expected exit code ${expected}: ${describeExit(exit)}\n${program.output}`)
  return program.output
}
