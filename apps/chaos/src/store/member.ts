import { fileURLToPath } from 'node:url'
import type { Peer } from '@coracle/raft-core'
import type { ClusterPlan, Links, MemberPlan, Product } from '@coracle/tooling-processes'
import type { Report } from '../report.ts'
import { SupervisedMember } from '../supervised-member.ts'
import { StoreClient } from './client.ts'

/** The directory of the member's `service.ts`. */
export type Service = 'store' | 'groups'

export interface StoreMemberOptions {
  readonly service: Service
  readonly cluster: ClusterPlan
  readonly plan: MemberPlan
  /** The peer listener port behind the proxy. */
  readonly listenPort: number
  readonly links: Links
  readonly report: Report
}

/** A process that runs `service.ts`. Its name and ports outlive a replacement, but its ID does not. */
export class StoreMember extends SupervisedMember {
  readonly client: StoreClient = new StoreClient(this.url)
  readonly #options: StoreMemberOptions
  #peer: Peer = peerOf(this.plan)
  /** The initial members, or the contacts of a replacement. */
  #peers: readonly Peer[]
  #replacements = 0
  #starts = 0

  constructor(options: StoreMemberOptions) {
    const { service, cluster, plan, report } = options
    super(productOf(service), cluster, plan, report)
    this.#options = options
    this.#peers = cluster.members.map(peerOf)
  }

  get peer(): Peer {
    return this.#peer
  }

  override start(): this {
    const { listenPort, links } = this.#options
    this.#starts += 1
    return super.start({
      flags: [
        `--id=${this.#peer.id}`,
        `--first-start=${this.#starts === 1}`,
        `--peers=${JSON.stringify(this.#peers)}`,
        `--listen-peer-urls=http://127.0.0.1:${listenPort}`,
      ],
      onLine: ({ fields: { localPort, remotePort } }) => {
        if (typeof localPort === 'number' && typeof remotePort === 'number')
          links.identifyConnection(this.name, localPort, remotePort)
      },
    })
  }

  /** Starts a joining node with a new ID, because the ID of a removed node cannot be reused. */
  startReplacement(contacts: readonly Peer[]): void {
    this.#replacements += 1
    this.#peer = { ...this.#peer, id: `${this.name}-${this.#replacements}` }
    this.#peers = contacts
    this.start()
  }

  install(program?: string): void {
    this.product = productOf(this.#options.service, program)
  }

  async compactLog(timeoutMs: number): Promise<void> {
    await this.client.call('snapshot', [], timeoutMs)
  }
}

export function currentProgram(service: Service): string {
  // The path is relative to the build directory.
  return fileURLToPath(new URL(`${service}-service.js`, import.meta.url))
}

function productOf(service: Service, program = currentProgram(service)): Product {
  return { name: service, command: [process.execPath, program], isDetached: true }
}

function peerOf({ name, peerPort }: MemberPlan): Peer {
  return { id: name, address: `127.0.0.1:${peerPort}` }
}
