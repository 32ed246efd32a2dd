/** Runs a child process and captures its stderr. */
import { type ChildProcess, spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'

/** A parsed stderr line. `fields` is empty for non-JSON lines. */
export interface LogLine {
  readonly level: string
  readonly msg: string
  readonly text: string
  readonly fields: Readonly<Record<string, unknown>>
}

export interface Exit {
  readonly code: number | null
  readonly signal: NodeJS.Signals | null
  /** The first fatal error message from the process, or null if there was no fatal error. */
  readonly why: string | null
}

export interface ChildOptions {
  /** Environment variables. Default: `process.env`. */
  readonly env?: NodeJS.ProcessEnv
  /**
   * Runs the child in its own session, so that it does not receive Ctrl-C. Default: false.
   *
   * A detached child has an IPC channel to its parent. A Coracle server shuts down when that
   * channel closes, so killing the parent does not leave an orphan process.
   */
  readonly isDetached?: boolean
  readonly onLine?: (line: LogLine) => void
}

/** The process exited or timed out during startup. `cause` contains the tail of its output. */
export class StartError extends Error {
  override readonly name = 'StartError'
}

const KEPT_CHARACTERS = 4_000
/**
 * Must be shorter than the test timeout. Unlike a test timeout, a startup timeout error includes
 * the process output.
 */
const START_TIMEOUT_MS = 50_000

const running = new Set<ChildProcess>()

/** A child process that is killed on disposal or when the parent exits. */
export class Child implements AsyncDisposable {
  /** The process id, or 0 if the program could not be started. */
  readonly pid: number
  /** Resolves once the process has exited and its output is drained. Never rejects. */
  readonly exited: Promise<Exit>
  /** The tail of the stderr output. */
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
      // Node does not emit the child's `close` event after `disconnect()`. Instead, wait for the
      // child to exit and for its stderr to close.
      child.once('exit', (code, signal) => {
        if (stderr.closed) resolve({ code, signal, why })
        else stderr.once('close', () => resolve({ code, signal, why }))
      })
    })
  }

  /**
   * Waits for the readiness promise `serves` to resolve. Rejects with a {@link StartError} if the
   * process exits early or is not ready within 50 seconds.
   */
  async started(serves: Promise<unknown>): Promise<void> {
    let timer: NodeJS.Timeout | undefined
    const failure = await new Promise<string | null>((resolve, reject) => {
      // If both promises are already resolved, the first handler wins. Check readiness first, so
      // that an exit after a successful startup is not reported as a startup failure.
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

  /** Sends a signal to the process. Does nothing if the process has already exited. */
  kill(signal: NodeJS.Signals): void {
    this.#process.kill(signal)
  }

  /** Closes the IPC channel of a detached child. */
  disconnect(): void {
    if (this.#process.connected) this.#process.disconnect()
  }

  /** Writes a line to stdin. Not supported for detached children. */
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
  // Prepend the listener, so that child processes are killed before other exit listeners delete the
  // data directories.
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
    // Usage errors and uncaught exceptions are printed as plain text, so detect them by their
    // prefix.
    const level = /^coracle: |^\w*Error\b/.test(text) ? 'fatal' : 'info'
    return { level, msg: text.replace(/^coracle: /, ''), text, fields: {} }
  }
}
