/** Runs a member as a child process and parses its log output. */
import { type ChildProcess, spawn } from 'node:child_process'
import { createInterface } from 'node:readline'

/** A line from stderr: either a log record or output from an uncaught error. */
export interface LogLine {
  readonly level: string
  readonly msg: string
  readonly text: string
  readonly fields: Readonly<Record<string, unknown>>
}

export interface Exit {
  readonly code: number | null
  readonly signal: NodeJS.Signals | null
  /** The fatal error message, or null if there was none. */
  readonly why: string | null
}

/** The member exited before it was ready. */
export class StartError extends Error {
  override readonly name = 'StartError'
}

export interface MemberProcess extends AsyncDisposable {
  readonly pid: number
  /** Resolves when the member serves clients. Rejects with a {@link StartError} if it exits first. */
  readonly ready: Promise<void>
  readonly exited: Promise<Exit>
  /** Requests a graceful shutdown. Await `exited` to wait for it to complete. */
  stop(): void
  kill(signal: NodeJS.Signals): void
}

export interface MemberProcessOptions {
  /** The path of the built server entry point. */
  readonly program: string
  readonly flags: readonly string[]
  /** A wrapper command, such as `nice`. Default: none. */
  readonly through?: readonly string[]
  readonly env?: NodeJS.ProcessEnv
  readonly onLine?: (line: LogLine) => void
  /** Graceful shutdown timeout on disposal, after which the process is killed. Default: 15000. */
  readonly stopTimeoutMs?: number
}

const READY = 'ready to serve client requests'

/**
 * Starts a member as a child process. Disposing of the handle stops the member gracefully, or kills
 * it after a timeout. The member also stops if the parent process exits.
 */
export function startMember(options: MemberProcessOptions): MemberProcess {
  const { program, flags, through = [] } = options
  const [first = process.execPath, ...args] = [...through, process.execPath, program, ...flags]
  const child = spawn(first, args, {
    stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    // Use a separate process group, so that Ctrl-C reaches only this process, which then stops the
    // member gracefully.
    detached: true,
    windowsHide: true,
    env: options.env ?? process.env,
  })
  return new Member(child, options)
}

class Member implements MemberProcess {
  readonly pid: number
  readonly ready: Promise<void>
  readonly exited: Promise<Exit>
  readonly #child: ChildProcess
  readonly #stopTimeoutMs: number
  #why: string | null = null
  #onReady: () => void = () => {}

  constructor(child: ChildProcess, { onLine, stopTimeoutMs = 15_000 }: MemberProcessOptions) {
    this.#child = child
    this.#stopTimeoutMs = stopTimeoutMs
    this.pid = child.pid ?? 0
    const { stderr } = child
    if (stderr !== null)
      createInterface({ input: stderr }).on('line', (text) => {
        const line = parseLine(text)
        this.#handle(line)
        onLine?.(line)
      })
    this.exited = new Promise((resolve) => {
      child.once('error', ({ message }) => resolve({ code: null, signal: null, why: message }))
      // Listen for `exit`, because Node.js does not emit `close` after `disconnect()`.
      child.once('exit', (code, signal) => {
        const finish = (): void => resolve({ code, signal, why: this.#why })
        // Wait for stderr to close, because the last log lines may still be buffered.
        if (stderr === null || stderr.closed) finish()
        else stderr.once('close', finish)
      })
    })
    this.ready = new Promise((resolve, reject) => {
      this.#onReady = resolve
      this.exited.then((exit) => reject(new StartError(describeExit(exit))), reject)
    })
    // Avoids an unhandled rejection if the caller only uses `exited`.
    this.ready.catch(() => {})
  }

  stop(): void {
    // Stop the member by closing the IPC channel, because SIGTERM is not graceful on Windows.
    if (this.#child.connected) this.#child.disconnect()
  }

  kill(signal: NodeJS.Signals): void {
    this.#child.kill(signal)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.stop()
    const timer = setTimeout(() => this.kill('SIGKILL'), this.#stopTimeoutMs)
    await this.exited
    clearTimeout(timer)
  }

  #handle({ level, msg }: LogLine): void {
    if (msg === READY) this.#onReady()
    if (level === 'fatal') this.#why ??= msg
  }
}

export function describeExit({ code, signal, why }: Exit): string {
  if (why !== null) return why
  return signal === null ? `it exited with code ${code}` : `it was killed by ${signal}`
}

function parseLine(text: string): LogLine {
  try {
    const fields = JSON.parse(text) as Record<string, unknown>
    return { level: String(fields['level']), msg: String(fields['msg']), text, fields }
  } catch {
    const isReason = /^coracle: |^\w*Error\b/.test(text)
    return {
      level: isReason ? 'fatal' : 'info',
      msg: text.replace(/^coracle: /, ''),
      text,
      fields: {},
    }
  }
}
