import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'

/** A child process that is controlled with lines on stdin and stdout. */
export interface MemberProcess {
  readonly pid: number
  writeLine(line: string): void
  /** Rejects if the process has exited. */
  readLine(): Promise<string>
  /** Resolves when the process has exited. */
  kill(signal?: NodeJS.Signals): Promise<void>
}

export function spawnMember(
  program: string,
  args: readonly string[],
  env: NodeJS.ProcessEnv = process.env,
): MemberProcess {
  const child = spawn(program, args, { env, stdio: ['pipe', 'pipe', 'inherit'] })
  const exited = once(child, 'exit')
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]()
  return {
    pid: child.pid ?? Number.NaN,
    writeLine(line) {
      child.stdin.write(`${line}\n`)
    },
    async readLine() {
      const line = await lines.next()
      if (line.done === true) throw new Error(`a process of ${args.slice(0, 2).join(' ')} exited`)
      return line.value
    },
    async kill(signal) {
      child.kill(signal)
      await exited
    },
  }
}
