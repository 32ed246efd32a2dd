/** A member process that reports unexpected exits as violations. */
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
import { embeddedService, type ThreadMode } from './embedded/product.ts'
import type { Report } from './report.ts'

export interface MemberOptions {
  readonly cluster: ClusterPlan
  readonly plan: MemberPlan
  readonly program: string
  readonly flags: readonly string[]
  /** The peer listener port behind the proxy. */
  readonly listenPort: number
  readonly report: Report
  readonly embedded: ThreadMode | null
}

const STOP_TIMEOUT_MS = 60_000
/** This log message is counted to show whether the load triggered snapshot transfers. */
const TRANSFERRED = 'installed snapshot from leader'

/** Creates a client with a short timeout that accepts the members' self-signed certificates. */
export function connect(endpoints: readonly string[]): EtcdClient {
  const tls = { rejectUnauthorized: false }
  return etcdClient({ endpoints, tls, timeoutMs: 3_000, waitForReady: false })
}

export class Member extends PlainMember {
  readonly name: string = this.plan.name
  /** Plaintext and TLS client URLs. Both are plaintext for an embedded member, which has no TLS. */
  readonly urls: Readonly<Record<'plain' | 'secure', string>>
  /** A client connected only to this member. */
  readonly client: EtcdClient = connect([this.url])
  readonly #ownFlags: readonly string[]
  readonly #report: Report
  readonly #embedded: ThreadMode | null
  #isInWorker: boolean
  /** The process that is expected to be running, or null after a deliberate stop. */
  #mustRun: Child | null = null

  constructor({ cluster, plan, program, flags, listenPort, report, embedded }: MemberOptions) {
    super(coracle(program), cluster, plan)
    this.urls = { plain: this.url, secure: embedded ? this.url : `https://${this.address}` }
    this.#embedded = embedded
    this.#isInWorker =
      embedded === 'mixed' ? cluster.members.indexOf(plan) % 2 === 0 : embedded === 'worker'
    this.#ownFlags = [
      `--listen-peer-urls=http://127.0.0.1:${listenPort}`,
      `--listen-client-urls=${this.urls.plain},${this.urls.secure}`,
      '--auto-tls',
      ...flags,
    ]
    this.#report = report
  }

  override start({ flags = [] }: Pick<StartOptions, 'flags'> = {}): this {
    if (this.#embedded) this.product = embeddedService(this.#isInWorker)
    if (this.#embedded === 'mixed') this.#isInWorker = !this.#isInWorker
    super.start({
      flags: [...this.#ownFlags, ...flags],
      onLine: ({ msg, fields: { type } }) => {
        if (type === 'shortage' || type === 'main-thread-blocked')
          this.#report.count(`${type} events`)
        if (msg === TRANSFERRED) this.#report.count('snapshots installed from a leader')
      },
    })
    // This promise never rejects.
    this.#expectToRun(this.process).catch(() => {})
    return this
  }

  /** Switches to the current server version on the next start. */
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
