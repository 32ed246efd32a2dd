/** The program that `lock` or `watch` runs. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { constants } from 'node:os'

export interface Child {
  /** Rejects if the program cannot be started. */
  readonly exitCode: Promise<number>
  kill(signal: NodeJS.Signals): void
}

const REASONS: ReadonlyMap<string | undefined, string> = new Map([
  ['ENOENT', 'no such program'],
  ['E2BIG', 'its arguments or variables are too long for the system'],
])

export function startChild(
  [program = '', ...args]: readonly string[],
  variables: Readonly<Record<string, string>>,
): Child {
  let child: ChildProcess | undefined
  // Some failures to start are thrown, and others emitted.
  const run = async (): Promise<number> => {
    child = spawn(program, args, { stdio: 'inherit', env: { ...process.env, ...variables } })
    await once(child, 'exit')
    return child.exitCode ?? exitCodeOf(child.signalCode as NodeJS.Signals)
  }
  return {
    exitCode: run().catch((cause: NodeJS.ErrnoException) => {
      const reason = REASONS.get(cause.code) ?? cause.message
      throw new Error(`cannot run ${program}: ${reason}`, { cause })
    }),
    kill: (signal) => child?.kill(signal),
  }
}

/** As a shell reports a process that the signal ended. */
export function exitCodeOf(signal: NodeJS.Signals): number {
  return 128 + constants.signals[signal]
}
