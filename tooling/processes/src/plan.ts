/**
 * Generates the configuration for a local cluster: member names, ports, data directories and flags.
 */
import { join } from 'node:path'
import { freePorts } from '@coracle/tooling-test-support'

export interface MemberPlan {
  readonly name: string
  readonly clientPort: number
  readonly peerPort: number
  readonly dataDir: string
}

export interface ClusterPlan {
  readonly members: readonly MemberPlan[]
  /** Extra flags for every member. Default: none. */
  readonly flags?: readonly string[]
  /** Whether client URLs and peer URLs use HTTPS. Both use HTTP by default. */
  readonly secure?: { readonly clients?: boolean; readonly peers?: boolean }
}

export interface PlanOptions extends Omit<ClusterPlan, 'members'> {
  /** The number of members. Default 3. */
  readonly size?: number
}

/** Allocates free ports for a member and sets its data directory to `directory/name`. */
export async function planMember(
  directory: string,
  { name = 'infra1' }: { readonly name?: string } = {},
): Promise<MemberPlan> {
  const [clientPort = 0, peerPort = 0] = await freePorts(2)
  return { name, clientPort, peerPort, dataDir: join(directory, name) }
}

/**
 * Generates a cluster configuration. Members are named infra1, infra2 and so on, as in etcd's
 * tutorials.
 */
export async function planCluster(
  directory: string,
  { size = 3, flags = [], secure = {} }: PlanOptions = {},
): Promise<ClusterPlan> {
  const members: MemberPlan[] = []
  while (members.length < size)
    members.push(await planMember(directory, { name: `infra${members.length + 1}` }))
  return { members, flags, secure }
}

export function clientUrlOf({ secure }: ClusterPlan, member: MemberPlan): string {
  return `${secure?.clients ? 'https' : 'http'}://127.0.0.1:${member.clientPort}`
}

export function peerUrlOf({ secure }: ClusterPlan, member: MemberPlan): string {
  return `${secure?.peers ? 'https' : 'http'}://127.0.0.1:${member.peerPort}`
}

/**
 * Returns a member's command-line flags. If a flag is repeated, both Coracle and etcd use the last
 * value.
 */
export function flagsOf(cluster: ClusterPlan, member: MemberPlan): readonly string[] {
  const founders = cluster.members.map((each) => `${each.name}=${peerUrlOf(cluster, each)}`)
  return [
    `--name=${member.name}`,
    `--data-dir=${member.dataDir}`,
    `--listen-client-urls=${clientUrlOf(cluster, member)}`,
    `--advertise-client-urls=${clientUrlOf(cluster, member)}`,
    `--listen-peer-urls=${peerUrlOf(cluster, member)}`,
    `--initial-advertise-peer-urls=${peerUrlOf(cluster, member)}`,
    `--initial-cluster=${founders.join()}`,
    ...(cluster.flags ?? []),
  ]
}
