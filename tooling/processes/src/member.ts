/** One member of a cluster. It stays the same object while its process is killed and restarted. */
import { until } from '@coracle/tooling-test-support'
import { Child, type Exit, type LogLine } from './child.ts'
import { clientUrlOf, type ClusterPlan, flagsOf, type MemberPlan, peerUrlOf } from './plan.ts'
import type { Product } from './products.ts'

/** Options for one start. A later start does not inherit them. */
export interface StartOptions {
  /** Further flags, which follow those of the plan. */
  readonly flags?: readonly string[]
  /** A command that runs the server, such as `env` or `nice`. */
  readonly through?: readonly string[]
  readonly onLine?: (line: LogLine) => void
}

interface Run {
  readonly process: Child
  /** Resolves when the process logs that it serves. If it never does, this never settles. */
  readonly serves: Promise<void>
}

/** Both products log this at the level `info`, once the member's own entry is committed and applied. */
const READY = 'ready to serve client requests'
const KEPT_LINES = 5_000

/** Disposal kills its processes and leaves the data. */
export class Member implements AsyncDisposable {
  readonly plan: MemberPlan
  /** The address for clients, as `host:port`. */
  readonly address: string
  /** The URL for clients. */
  readonly url: string
  readonly peerUrl: string
  readonly flags: readonly string[]
  /** The log of all its processes. At least the last 5,000 lines are kept. */
  readonly log: LogLine[] = []
  /** The server that the next start runs. Change it to upgrade the member. */
  product: Product
  #latest: Run | null = null
  /** A test may start a second process on the data while the first one runs. */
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

  /** The latest process, which may have exited. */
  get process(): Child {
    return this.#run().process
  }

  /** Starts a process without waiting for it, since a member serves only once a majority runs. */
  start({ flags = [], through = [], onLine }: StartOptions = {}): this {
    // A test that has timed out goes on running, and nothing would end what it starts.
    if (this.#isDisposed) throw new Error(`${this.plan.name} is disposed`)
    const { command, isDetached = false } = this.product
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

  /** Resolves once the latest process has served. Rejects with a StartError if it does not. */
  async ready(): Promise<void> {
    const { process, serves } = this.#run()
    await process.started(serves)
  }

  /** Waits until the latest process has exited, starts another, and resolves when that serves. */
  async restart(options: StartOptions = {}): Promise<void> {
    await this.process.exited
    await this.start(options).ready()
  }

  /** A crash, by SIGKILL. */
  async kill(): Promise<void> {
    await this.#latest?.process[Symbol.asyncDispose]()
  }

  /** A graceful shutdown, by SIGTERM. */
  stop(): Promise<Exit> {
    this.process.kill('SIGTERM')
    return this.process.exited
  }

  pause(): void {
    this.process.kill('SIGSTOP')
  }

  resume(): void {
    this.process.kill('SIGCONT')
  }

  /** Waits for a line of the log; earlier ones count. */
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
