/** A member that reports when it ends in a way that no fault explains. */
import { type EtcdClient, etcdClient } from '@coracle/etcd-client'
import {
  type Child,
  type ClusterPlan,
  coracle,
  describeExit,
  type Exit,
  type MemberPlan,
  Member as PlainMember,
  type StartOptions,
} from '@coracle/tooling-processes'
import type { Report } from './report.ts'

export interface MemberOptions {
  readonly cluster: ClusterPlan
  readonly plan: MemberPlan
  readonly program: string
  readonly flags: readonly string[]
  /** Where it listens for the other members, behind its proxy. */
  readonly listenPort: number
  readonly report: Report
}

const STOP_TIMEOUT_MS = 60_000
/** Counted, so that the summary shows whether the load was enough for transfers. */
const TRANSFERRED = 'installed snapshot from leader'

/** A client that gives up soon. Members sign their own certificates. */
export function connect(endpoints: readonly string[]): EtcdClient {
  const tls = { rejectUnauthorized: false }
  return etcdClient({ endpoints, tls, timeoutMs: 3_000, waitForReady: false })
}

export class Member extends PlainMember {
  readonly name: string = this.plan.name
  /** For clients, without and with TLS. */
  readonly urls: Readonly<Record<'plain' | 'secure', string>> = {
    plain: this.url,
    secure: `https://${this.address}`,
  }
  /** Calls this member only. */
  readonly client: EtcdClient = connect([this.url])
  readonly #ownFlags: readonly string[]
  readonly #report: Report
  /** The process that this run has not told to end. */
  #mustRun: Child | null = null

  constructor({ cluster, plan, program, flags, listenPort, report }: MemberOptions) {
    super(coracle(program), cluster, plan)
    this.#ownFlags = [
      `--listen-peer-urls=http://127.0.0.1:${listenPort}`,
      `--listen-client-urls=${this.urls.plain},${this.urls.secure}`,
      '--auto-tls',
      ...flags,
    ]
    this.#report = report
  }

  override start({ flags = [] }: Pick<StartOptions, 'flags'> = {}): this {
    super.start({
      flags: [...this.#ownFlags, ...flags],
      onLine: ({ msg }) => {
        if (msg === TRANSFERRED) this.#report.count('snapshots installed from a leader')
      },
    })
    // It never rejects.
    this.#expectToRun(this.process).catch(() => {})
    return this
  }

  /** Has every later start run this version of the server. */
  upgrade(): void {
    this.product = coracle()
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
