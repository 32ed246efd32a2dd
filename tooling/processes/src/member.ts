/** Manages one cluster member across process restarts. */
import { until } from '@coracle/tooling-test-support'
import { Child, type Exit, type LogLine } from './child.ts'
import { clientUrlOf, type ClusterPlan, flagsOf, type MemberPlan, peerUrlOf } from './plan.ts'
import type { Product } from './products.ts'

/** Options that apply to a single `start` call. */
export interface StartOptions {
  /** Extra command-line flags, appended to the member's configured flags. */
  readonly flags?: readonly string[]
  /** A wrapper command, such as `env` or `nice`. */
  readonly through?: readonly string[]
  readonly onLine?: (line: LogLine) => void
}

interface Run {
  readonly process: Child
  /** Resolves when the process logs its readiness message. Never rejects. */
  readonly serves: Promise<void>
}

/**
 * The readiness message. Both Coracle and etcd log it at `info` level after the member has
 * successfully written to the Raft log.
 */
const READY = 'ready to serve client requests'
const KEPT_LINES = 5_000
const IS_WINDOWS = process.platform === 'win32'

/** A cluster member. Disposal kills its processes but keeps its data directory. */
export class Member implements AsyncDisposable {
  readonly plan: MemberPlan
  /** The client address, as `host:port`. */
  readonly address: string
  /** The client URL. */
  readonly url: string
  readonly peerUrl: string
  readonly flags: readonly string[]
  /** The combined log output of all runs of this member. At least the last 5,000 lines are kept. */
  readonly log: LogLine[] = []
  /**
   * The server executable that `start` runs. Change this field before a restart to upgrade the
   * member.
   */
  product: Product
  #latest: Run | null = null
  /**
   * All processes started for this member. Some tests run two processes on the same data directory,
   * and both must be killed during cleanup.
   */
  readonly #processes: Child[] = []
  #isDisposed = false

  /** No process runs until `start` is called. */
  constructor(product: Product, cluster: ClusterPlan, plan: MemberPlan) {
    this.product = product
    this.plan = plan
    this.address = `127.0.0.1:${plan.clientPort}`
    this.url = clientUrlOf(cluster, plan)
    this.peerUrl = peerUrlOf(cluster, plan)
    this.flags = flagsOf(cluster, plan)
  }

  /** The most recently started process. It may have already exited. */
  get process(): Child {
    return this.#run().process
  }

  /**
   * Starts the server process and returns immediately. The member cannot become ready until a
   * quorum of members is running.
   */
  start({ flags = [], through = [], onLine }: StartOptions = {}): this {
    // A test keeps running after it times out, so it may call `start` after cleanup. Throw to avoid
    // leaking a process.
    if (this.#isDisposed) throw new Error(`${this.plan.name} is disposed`)
    const { command, isDetached = IS_WINDOWS } = this.product
    let onReady = (): void => {}
    const serves = new Promise<void>((resolve) => (onReady = resolve))
    const process = new Child([...through, ...command, ...this.flags, ...flags], {
      isDetached,
      onLine: (line) => {
        if (this.log.push(line) > 2 * KEPT_LINES) this.log.splice(0, KEPT_LINES)
        if (line.msg.endsWith(READY)) onReady()
        onLine?.(line)
      },
    })
    this.#processes.push(process)
    this.#latest = { process, serves }
    return this
  }

  /** Waits until the latest process is ready. Rejects with a `StartError` if startup fails. */
  async ready(): Promise<void> {
    const { process, serves } = this.#run()
    await process.started(serves)
  }

  /**
   * Waits for the current process to exit, then starts a new process and waits until it is ready.
   */
  async restart(options: StartOptions = {}): Promise<void> {
    await this.process.exited
    await this.start(options).ready()
  }

  /** Simulates a crash with SIGKILL. */
  async kill(): Promise<void> {
    await this.#latest?.process[Symbol.asyncDispose]()
  }

  /** Shuts down gracefully with SIGTERM or, on Windows, by closing the IPC channel. */
  stop(): Promise<Exit> {
    if (IS_WINDOWS) this.process.disconnect()
    else this.process.kill('SIGTERM')
    return this.process.exited
  }

  pause(): void {
    this.process.kill('SIGSTOP')
  }

  resume(): void {
    this.process.kill('SIGCONT')
  }

  /**
   * Returns the first log line that matches `isWanted`, waiting for it to be logged if necessary.
   */
  logged(isWanted: (line: LogLine) => boolean): Promise<LogLine> {
    const what = `${this.plan.name} logs a line for which ${String(isWanted)}`
    return until(what, () => this.log.find(isWanted) ?? null).catch((cause: unknown) => {
      throw new Error(`the line is not in this log:\n${this.logText()}`, { cause })
    })
  }

  logText(): string {
    return this.log.map(({ text }) => text).join('\n')
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isDisposed = true
    await Promise.all(this.#processes.map((each) => each[Symbol.asyncDispose]()))
  }

  #run(): Run {
    if (this.#latest === null) throw new Error(`${this.plan.name} was never started`)
    return this.#latest
  }
}
