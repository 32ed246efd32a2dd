/** Spawns the child process for `lock` and `watch`. */
import { once } from 'node:events'
import { accessSync, constants as access } from 'node:fs'
import { constants } from 'node:os'
import { delimiter, join } from 'node:path'
// Unlike Node's own function, this can run the `.cmd` files of Windows, such as npm.
import spawn from 'cross-spawn'
import { IS_ON_TERMINAL } from '../base/terminal/hang-up.ts'

export interface Child {
  readonly pid: number
  readonly exit: Promise<{ readonly code: number; readonly isBySignal: boolean }>
}

export interface ChildOptions {
  readonly variables: Readonly<Record<string, string>>
  /**
   * Runs the child in a new process group and session, without a controlling terminal. Default:
   * false.
   */
  readonly hasOwnGroup?: boolean
}

const REASONS: ReadonlyMap<string | undefined, string> = new Map([
  ['ENOENT', 'no such program'],
  ['E2BIG', 'its arguments or variables are too long for the system'],
])

/** Spawns a child process. Rejects if the program cannot be started. */
export async function startChild(
  command: readonly string[],
  { variables, hasOwnGroup = false }: ChildOptions,
): Promise<Child> {
  const [file = '', ...args] = survivingHangUp(command)
  try {
    const env = { ...process.env, ...variables }
    const child = spawn(file, args, { stdio: 'inherit', env, detached: hasOwnGroup })
    // `spawn` throws some errors synchronously and emits the others as events.
    await once(child, 'spawn')
    const exit = once(child, 'exit').then(() => ({
      code: child.exitCode ?? toExitCode(child.signalCode as NodeJS.Signals),
      isBySignal: child.exitCode === null,
    }))
    return { pid: child.pid as number, exit }
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException
    throw new Error(`cannot run ${command[0]}: ${REASONS.get(code) ?? message}`, { cause })
  }
}

/** Converts a signal to an exit code by the shell convention: 128 + signal number. */
export function toExitCode(signal: NodeJS.Signals): number {
  return 128 + constants.signals[signal]
}

/**
 * Prepends `nohup` to the command if this process ignores SIGHUP, because Node.js does not pass
 * ignored signals on to child processes. If the program is not executable, returns the command
 * unchanged so that `spawn` reports the error.
 */
function survivingHangUp(command: readonly string[]): readonly string[] {
  const isWrapped = !IS_ON_TERMINAL && ['nohup', command[0] ?? ''].every(canRun)
  return isWrapped ? ['nohup', ...command] : command
}

function canRun(program: string): boolean {
  const directories = program.includes('/') ? [''] : (process.env['PATH'] ?? '').split(delimiter)
  return directories.some((directory) => {
    try {
      accessSync(join(directory, program), access.X_OK)
      return true
    } catch {
      return false
    }
  })
}
