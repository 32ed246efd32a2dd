/** A member process that reports unexpected exits as violations. */
import {
  type Child,
  type ClusterPlan,
  describeExit,
  type Exit,
  Member,
  type MemberPlan,
  type Product,
  type StartOptions,
} from '@coracle/tooling-processes'
import type { KvClient } from './kv-client.ts'
import type { Report } from './report.ts'

const STOP_TIMEOUT_MS = 60_000
/** This log message is counted to show whether the load triggered snapshot transfers. */
const TRANSFERRED = 'installed snapshot from leader'

export abstract class SupervisedMember extends Member {
  readonly name: string = this.plan.name
  /** A client connected only to this member. */
  abstract readonly client: KvClient
  readonly #report: Report
  /** The process that is expected to be running, or null after a deliberate stop. */
  #mustRun: Child | null = null
  #installedSnapshots = 0

  constructor(product: Product, cluster: ClusterPlan, plan: MemberPlan, report: Report) {
    super(product, cluster, plan)
    this.#report = report
  }

  /** Takes a snapshot, and discards all but the most recent log entries. */
  abstract compactLog(timeoutMs: number): Promise<void>

  /** Switches to another release's program on the next start. Default: the current version. */
  abstract install(program?: string): void

  /** Counts the snapshots from leaders, across restarts. */
  get installedSnapshots(): number {
    return this.#installedSnapshots
  }

  override start(options: StartOptions = {}): this {
    super.start({
      ...options,
      onLine: (line) => {
        const { type } = line.fields
        if (
          type === 'shortage' ||
          type === 'main-thread-blocked' ||
          type === 'worker-thread-blocked'
        )
          this.#report.count(`${type} events`)
        if (line.msg === TRANSFERRED) {
          this.#installedSnapshots += 1
          this.#report.count('snapshots installed from a leader')
        }
        options.onLine?.(line)
      },
    })
    // This promise never rejects.
    this.#expectToRun(this.process).catch(() => {})
    return this
  }

  override kill(): Promise<void> {
    this.#mustRun = null
    return super.kill()
  }

  override async stop(): Promise<Exit> {
    this.#mustRun = null
    const { process } = this
    const insist = setTimeout(() => {
      const details = `${this.name} still runs ${STOP_TIMEOUT_MS / 1000} s after SIGTERM`
      this.#report.violation('graceful shutdown', details)
      process.kill('SIGKILL')
    }, STOP_TIMEOUT_MS)
    const exit = await super.stop()
    clearTimeout(insist)
    if (exit.code !== 0)
      this.#report.violation(
        'graceful shutdown',
        `${this.name} received SIGTERM: ${describeExit(exit)}`,
      )
    return exit
  }

  async #expectToRun(process: Child): Promise<void> {
    this.#mustRun = process
    const exit = await process.exited
    if (this.#mustRun === process)
      this.#report.violation('no unexpected exit', `${this.name} exited: ${describeExit(exit)}`)
  }
}
