/** Generates member names, ports, data directories and flags for a local cluster. */
import { join } from 'node:path'

export interface MemberPlan {
  readonly name: string
  readonly clientPort: number
  readonly peerPort: number
  readonly dataDir: string
}

export interface ClusterPlan {
  readonly members: readonly MemberPlan[]
  /** Extra flags passed to every member. */
  readonly flags: readonly string[]
  /** Which connections use TLS. Default: none. */
  readonly secure?: Partial<Secure>
}

export interface Secure {
  readonly clients: boolean
  readonly peers: boolean
}

export interface PlanOptions {
  /** The parent of the data directories. */
  readonly directory: string
  /** One port per member. */
  readonly clientPorts: readonly number[]
  readonly peerPorts: readonly number[]
  readonly flags?: readonly string[]
  /** Which connections use TLS. Default: none. */
  readonly secure?: Partial<Secure>
}

/**
 * Generates a cluster configuration. Members are named infra1, infra2 and so on, as in etcd's
 * tutorials.
 */
export function planCluster(options: PlanOptions): ClusterPlan {
  const { directory, clientPorts, peerPorts, flags = [], secure = {} } = options
  const members = clientPorts.map((clientPort, i) => {
    const name = `infra${i + 1}`
    const peerPort = peerPorts[i]
    if (peerPort === undefined) throw new RangeError('each member needs a peer port')
    return { name, clientPort, peerPort, dataDir: join(directory, name) }
  })
  return { members, flags, secure }
}

export function addressOf({ clientPort }: MemberPlan): string {
  return `127.0.0.1:${clientPort}`
}

export function clientUrlOf(member: MemberPlan): string {
  return `http://${addressOf(member)}`
}

/** Returns a member's command-line flags. */
export function flagsOf(plan: ClusterPlan, member: MemberPlan): readonly string[] {
  const { clients = false, peers = false } = plan.secure ?? {}
  const peerUrl = (each: MemberPlan): string =>
    `${peers ? 'https' : 'http'}://127.0.0.1:${each.peerPort}`
  const clientUrl = `${clients ? 'https' : 'http'}://${addressOf(member)}`
  return [
    `--name=${member.name}`,
    `--data-dir=${member.dataDir}`,
    `--listen-client-urls=${clientUrl}`,
    `--advertise-client-urls=${clientUrl}`,
    `--listen-peer-urls=${peerUrl(member)}`,
    `--initial-advertise-peer-urls=${peerUrl(member)}`,
    `--initial-cluster=${plan.members.map((each) => `${each.name}=${peerUrl(each)}`).join(',')}`,
    ...plan.flags,
  ]
}
