/** One child process, and what it writes to stderr. */
import { type ChildProcess, spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'

/** A line on stderr. One that is not JSON has no fields. */
export interface LogLine {
  readonly level: string
  readonly msg: string
  readonly text: string
  readonly fields: Readonly<Record<string, unknown>>
}

export interface Exit {
  readonly code: number | null
  readonly signal: NodeJS.Signals | null
  /** The first fatal message, or null. */
  readonly why: string | null
}

export interface ChildOptions {
  /** The environment variables. Default: those of this process. */
  readonly env?: NodeJS.ProcessEnv
  /**
   * For Coracle: the child gets a session of its own, which Ctrl-C does not reach, and an IPC channel.
   * It shuts down when that closes, and so even if this process is killed. Default false.
   */
  readonly isDetached?: boolean
  readonly onLine?: (line: LogLine) => void
}

/** A process exited, or ran out of time, before it served. The cause has the end of its output. */
export class StartError extends Error {
  override readonly name = 'StartError'
}

const KEPT_CHARACTERS = 4_000
/** This is shorter than a test's timeout, so that the test fails with the output of the process. */
const START_TIMEOUT_MS = 50_000

const running = new Set<ChildProcess>()

/** A child process. It is killed on disposal, and at the latest when this process exits. */
export class Child implements AsyncDisposable {
  /** The process id, or 0 if the program could not be started. */
  readonly pid: number
  /** Resolves when the process is gone and all its output is read. Never rejects. */
  readonly exited: Promise<Exit>
  /** The end of what it has written to stderr. */
  output = ''
  readonly #process: ChildProcess

  constructor([file = '', ...args]: readonly string[], options: ChildOptions = {}) {
    const { env = process.env, isDetached = false, onLine } = options
    const child = spawn(file, args, {
      stdio: isDetached ? ['ignore', 'ignore', 'pipe', 'ipc'] : ['pipe', 'ignore', 'pipe'],
      detached: isDetached,
      windowsHide: true,
      env,
    })
    this.#process = child
    this.pid = child.pid ?? 0
    killAtExit(child)

    const keep = (text: unknown): void => {
      this.output = `${this.output}${String(text)}`.slice(-KEPT_CHARACTERS)
    }
    child.stdin?.on('error', keep)
    const stderr = (child.stderr as Readable).setEncoding('utf8').on('data', keep)
    let why: string | null = null
    createInterface({ input: stderr }).on('line', (text) => {
      const line = parseLine(text)
      if (line.level === 'fatal') why ??= line.msg
      onLine?.(line)
    })
    this.exited = new Promise((resolve) => {
      child.once('error', ({ message }) => resolve({ code: null, signal: null, why: message }))
      // Node emits no `close` for the process after `disconnect()`, so this waits for that of stderr.
      child.once('exit', (code, signal) => {
        if (stderr.closed) resolve({ code, signal, why })
        else stderr.once('close', () => resolve({ code, signal, why }))
      })
    })
  }

  /** Waits for `serves`. Rejects with a {@link StartError} if the process exits or 50 s pass first. */
  async started(serves: Promise<unknown>): Promise<void> {
    let timer: NodeJS.Timeout | undefined
    const failure = await new Promise<string | null>((resolve, reject) => {
      // This comes first, so that a process which has served and then exited counts as started.
      serves.then(() => resolve(null), reject)
      this.exited.then((exit) => resolve(describeExit(exit)), reject)
      timer = setTimeout(
        resolve,
        START_TIMEOUT_MS,
        `it does not serve after ${START_TIMEOUT_MS} ms`,
      )
    }).finally(() => clearTimeout(timer))
    if (failure !== null)
      throw new StartError(failure, { cause: new Error(`the end of its output:\n${this.output}`) })
  }

  /** Does nothing once the process has exited. */
  kill(signal: NodeJS.Signals): void {
    this.#process.kill(signal)
  }

  /** Closes the IPC channel of a detached child. */
  disconnect(): void {
    if (this.#process.connected) this.#process.disconnect()
  }

  /** Types a line on the stdin of a child that is not detached. */
  enter(line: string): void {
    this.#process.stdin?.write(`${line}\n`)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.kill('SIGKILL')
    await this.exited
  }
}

export function describeExit({ code, signal, why }: Exit): string {
  if (why !== null) return why
  return signal === null ? `it ended with exit code ${code}` : `it was killed by ${signal}`
}

function killAtExit(child: ChildProcess): void {
  // The children are killed first, since other listeners remove the directories that they write to.
  if (!process.listeners('exit').includes(killAll)) process.prependListener('exit', killAll)
  if (child.pid !== undefined) running.add(child.once('exit', () => running.delete(child)))
}

function killAll(): void {
  for (const child of running) child.kill('SIGKILL')
}

function parseLine(text: string): LogLine {
  try {
    const fields = JSON.parse(text) as Record<string, unknown>
    return { level: String(fields['level']), msg: String(fields['msg']), text, fields }
  } catch {
    // Refusals of the command line and uncaught errors bypass the log.
    const level = /^coracle: |^\w*Error\b/.test(text) ? 'fatal' : 'info'
    return { level, msg: text.replace(/^coracle: /, ''), text, fields: {} }
  }
}
