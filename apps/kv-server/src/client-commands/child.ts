/** The program that `lock` or `watch` runs. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { constants } from 'node:os'

export interface Child {
  /** Rejects if the program cannot be started. */
  readonly exitCode: Promise<number>
  kill(signal: NodeJS.Signals): void
}

export function startChild(
  [program = '', ...args]: readonly string[],
  variables: Readonly<Record<string, string>>,
): Child {
  const child = spawn(program, args, { stdio: 'inherit', env: { ...process.env, ...variables } })
  return {
    exitCode: once(child, 'exit').then(
      () => child.exitCode ?? exitCodeOf(child.signalCode as NodeJS.Signals),
      (cause: NodeJS.ErrnoException) => {
        const reason = cause.code === 'ENOENT' ? 'no such program' : cause.message
        throw new Error(`cannot run ${program}: ${reason}`, { cause })
      },
    ),
    kill: (signal) => child.kill(signal),
  }
}

/** As a shell reports a process that the signal ended. */
export function exitCodeOf(signal: NodeJS.Signals): number {
  return 128 + constants.signals[signal]
}
