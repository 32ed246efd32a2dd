/** The commands that an operator runs. */
import { Child, coracle, describeExit } from '@coracle/tooling-processes'

/** A command that never catches up must fail the run, and show its lag. */
const LONGEST_COMMAND_MS = 600_000

export function startCoracle(...args: readonly string[]): Child {
  return new Child([...coracle().command, ...args])
}

/** Resolves with the output. Rejects if the program exits with another code, or has to be killed. */
export async function outputOf(program: Child, expected = 0): Promise<string> {
  const overdue = setTimeout(() => program.kill('SIGKILL'), LONGEST_COMMAND_MS)
  const exit = await program.exited
  clearTimeout(overdue)
  if (exit.code !== expected)
    throw new Error(`expected exit code ${expected}: ${describeExit(exit)}\n${program.output}`)
  return program.output
}
