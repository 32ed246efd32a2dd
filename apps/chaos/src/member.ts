/** A member that serves the etcd API: a server or an embedded member. */
import { type EtcdClient, etcdClient } from '@coracle/etcd-client'
import {
  type ClusterPlan,
  coracle,
  type MemberPlan,
  type StartOptions,
} from '@coracle/tooling-processes'
import { embeddedService, type ThreadMode } from './embedded/product.ts'
import { REQUEST_TIMEOUT_MS } from './kv-client.ts'
import type { Report } from './report.ts'
import { SupervisedMember } from './supervised-member.ts'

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

/** Creates a client with a short timeout that accepts the members' self-signed certificates. */
export function connect(endpoints: readonly string[]): EtcdClient {
  const isPlain = endpoints.some((url) => url.startsWith('http://'))
  const tls = isPlain ? undefined : { rejectUnauthorized: false }
  return etcdClient({ endpoints, tls, timeoutMs: REQUEST_TIMEOUT_MS, waitForReady: false })
}

export class Member extends SupervisedMember {
  /** Plaintext and TLS client URLs. Both are plaintext for an embedded member, which has no TLS. */
  readonly urls: Readonly<Record<'plain' | 'secure', string>>
  readonly client: EtcdClient = connect([this.url])
  readonly #ownFlags: readonly string[]
  readonly #embedded: ThreadMode | null
  #isInWorker: boolean

  constructor({ cluster, plan, program, flags, listenPort, report, embedded }: MemberOptions) {
    super(coracle(program), cluster, plan, report)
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
  }

  override start({ flags = [] }: Pick<StartOptions, 'flags'> = {}): this {
    if (this.#embedded) this.product = embeddedService(this.#isInWorker)
    if (this.#embedded === 'mixed') this.#isInWorker = !this.#isInWorker
    return super.start({ flags: [...this.#ownFlags, ...flags] })
  }

  async compactLog(timeoutMs: number): Promise<void> {
    await this.client.defragment({ timeoutMs })
  }

  install(program?: string): void {
    this.product = coracle(program)
  }
}
