/** Other programs as child processes. */
import { spawn } from 'node:child_process'
import { memberProgram } from '../cluster.ts'

/** Disposal kills it. */
export interface Program extends AsyncDisposable {
  /** The end of what it has written to stderr. */
  readonly output: string
  /** Resolves with the exit code; null after a signal, or if it did not start. */
  readonly exited: Promise<number | null>
  enter(line: string): void
  kill(): void
}

const KEPT_CHARACTERS = 4_000
/** A command that never catches up must fail the run, and show its lag. */
const LONGEST_COMMAND_MS = 600_000

export function startProgram(path: string, args: readonly string[]): Program {
  const child = spawn(path, args, { stdio: ['pipe', 'ignore', 'pipe'] })
  let output = ''
  const keep = (text: unknown): void => {
    output = `${output}${String(text)}`.slice(-KEPT_CHARACTERS)
  }
  child.stderr.on('data', keep)
  child.on('error', keep).stdin.on('error', keep)
  const exited = new Promise<number | null>((resolve) => child.once('close', resolve))
  return {
    get output() {
      return output
    },
    exited,
    enter: (line) => child.stdin.write(`${line}\n`),
    kill: () => child.kill('SIGKILL'),
    async [Symbol.asyncDispose]() {
      child.kill('SIGKILL')
      await exited
    },
  }
}

export function startCoracle(...args: readonly string[]): Program {
  return startProgram(process.execPath, [memberProgram(), ...args])
}

/** Resolves with the output. Rejects if the program exits with another code, or has to be killed. */
export async function outputOf(program: Program, expected = 0): Promise<string> {
  const overdue = setTimeout(() => program.kill(), LONGEST_COMMAND_MS)
  const code = await program.exited
  clearTimeout(overdue)
  if (code !== expected)
    throw new Error(`exit code ${code} instead of ${expected}:\n${program.output}`)
  return program.output
}

/** Resolves when `ready` does. Otherwise kills the programs, and rejects with their output. */
export async function started(
  programs: readonly Program[],
  ready: Promise<unknown>,
): Promise<void> {
  try {
    await Promise.race([
      ready,
      ...programs.map(({ exited }) =>
        exited.then(() => Promise.reject(new Error('it has exited'))),
      ),
    ])
  } catch (cause) {
    await Promise.all(programs.map((program) => program[Symbol.asyncDispose]()))
    throw new Error(
      `a program did not start:\n${programs.map(({ output }) => output).join('\n')}`,
      {
        cause,
      },
    )
  }
}
