/** Runs and supervises the members of a local cluster. */
import { createWriteStream, type WriteStream } from 'node:fs'
import { join } from 'node:path'
import {
  type ClusterPlan,
  describeExit,
  flagsOf,
  type LogLine,
  type MemberPlan,
  type MemberProcess,
  startMember,
  StartError,
} from '../processes/index.ts'

interface ClusterEvents {
  onLine(member: MemberPlan, line: LogLine): void
  /** Called when a member exits unexpectedly, before it is restarted. */
  onDied(member: MemberPlan, why: string): void
  /** Called when a member fails to restart. The restart is not retried. */
  onLost(member: MemberPlan, why: string): void
}

export interface ClusterOptions {
  readonly program: string
  /** Directory for member log files. Must exist. */
  readonly directory: string
  readonly plan: ClusterPlan
  readonly events: ClusterEvents
  /** Aborts startup. */
  readonly signal: AbortSignal
}

/** The delay before restarting a crashed member, so that the user can observe the failover. */
const RESTART_DELAY_MS = 2_000

/** A running local cluster. Disposing of it shuts down all members gracefully. */
export interface LocalCluster extends AsyncDisposable {
  readonly findPid: (member: MemberPlan) => number | null
}

/**
 * Starts all members. Rejects with a {@link StartError} for the first member that fails to start.
 */
export async function startLocalCluster(options: ClusterOptions): Promise<LocalCluster> {
  const supervisors = options.plan.members.map((member) => new Supervisor(options, member))
  const cluster: LocalCluster = {
    findPid: (member) =>
      supervisors.find((supervisor) => supervisor.member === member)?.pid ?? null,
    async [Symbol.asyncDispose]() {
      await Promise.all(supervisors.map((supervisor) => supervisor[Symbol.asyncDispose]()))
    },
  }
  const { signal } = options
  const stopEarly = (): void => supervisors.forEach((supervisor) => supervisor.stopEarly())
  signal.addEventListener('abort', stopEarly, { once: true })
  try {
    await Promise.all(supervisors.map((supervisor) => supervisor.start()))
  } catch (error) {
    await cluster[Symbol.asyncDispose]()
    signal.throwIfAborted()
    throw error
  } finally {
    signal.removeEventListener('abort', stopEarly)
  }
  return cluster
}

/** Runs one member, and restarts it after a crash. */
class Supervisor implements AsyncDisposable {
  readonly member: MemberPlan
  readonly #options: ClusterOptions
  readonly #log: WriteStream
  #process: MemberProcess | null = null
  #restart: NodeJS.Timeout | null = null
  #isStopping = false

  constructor(options: ClusterOptions, member: MemberPlan) {
    this.member = member
    this.#options = options
    this.#log = createWriteStream(join(options.directory, `${member.name}.log`), {
      flags: 'a',
      mode: 0o600,
    })
    // A failure to write the log file must not stop the member.
    this.#log.on('error', () => {})
  }

  get pid(): number | null {
    return this.#process?.pid ?? null
  }

  async start(): Promise<void> {
    const { program, plan, events } = this.#options
    const started = startMember({
      program,
      flags: flagsOf(plan, this.member),
      onLine: (line) => {
        this.#log.write(`${line.text}\n`)
        events.onLine(this.member, line)
      },
    })
    this.#process = started
    try {
      await started.ready
    } catch (error) {
      this.#process = null
      throw error instanceof StartError
        ? new StartError(`${this.member.name}: ${error.message}`)
        : error
    }
    this.#watch(started).catch((error: unknown) => this.#reportLoss(error))
  }

  /** Requests a graceful shutdown, without waiting for it. */
  stopEarly(): void {
    this.#process?.stop()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopping = true
    if (this.#restart !== null) clearTimeout(this.#restart)
    await this.#process?.[Symbol.asyncDispose]()
    await new Promise<void>((resolve) => this.#log.end(() => resolve()))
  }

  async #watch(running: MemberProcess): Promise<void> {
    const exit = await running.exited
    if (this.#isStopping) return
    this.#process = null
    this.#options.events.onDied(this.member, describeExit(exit))
    this.#restart = setTimeout(() => this.#retryStart(), RESTART_DELAY_MS)
  }

  #retryStart(): void {
    this.start().catch((error: unknown) => this.#reportLoss(error))
  }

  #reportLoss(error: unknown): void {
    const why = error instanceof Error ? error.message : String(error)
    if (!this.#isStopping) this.#options.events.onLost(this.member, why)
  }
}
