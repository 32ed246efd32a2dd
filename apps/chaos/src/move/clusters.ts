/** The two clusters of a move, of three members each. */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type EtcdClient, etcdClient } from '@coracle/etcd-client'
import {
  clientUrlOf,
  type ClusterPlan,
  flagsOf,
  freePorts,
  planCluster,
} from '@coracle/server/processes'
import { until } from '../until.ts'
import { outputOf, type Program, startCoracle, started, startProgram } from './programs.ts'

export interface Side extends AsyncDisposable {
  readonly urls: readonly string[]
  readonly client: EtcdClient
  /** Kills the members. */
  stop(): Promise<void>
}

export async function startOld(directory: string, etcd: string): Promise<Side> {
  return start(await planOf(join(directory, 'old')), (flags) => startProgram(etcd, flags))
}

/** Step 1 of the guide. */
export async function startNew(
  directory: string,
  old: Side,
  flags: readonly string[],
): Promise<Side> {
  const snapshot = join(directory, 'snapshot.db')
  await writeFile(snapshot, old.client.snapshot())
  const plan = await planOf(join(directory, 'new'))
  for (const member of plan.members) {
    const own = flagsOf(plan, member).filter((flag) => /^--(?:name|data-dir|initial-)/.test(flag))
    await outputOf(startCoracle('snapshot', 'restore', snapshot, '--follow', ...own))
  }
  return start(plan, (own) => startCoracle(...own, ...flags))
}

async function planOf(directory: string): Promise<ClusterPlan> {
  const ports = await freePorts(6)
  return planCluster({ directory, clientPorts: ports.slice(0, 3), peerPorts: ports.slice(3) })
}

async function start(
  plan: ClusterPlan,
  startMember: (flags: readonly string[]) => Program,
): Promise<Side> {
  const members = plan.members.map((member) => startMember(flagsOf(plan, member)))
  const urls = plan.members.map(clientUrlOf)
  const client = etcdClient({ endpoints: urls, timeoutMs: 30_000 })
  const stop = async (): Promise<void> => {
    await Promise.all([client.close(), ...members.map((member) => member[Symbol.asyncDispose]())])
  }
  const isWhole = async (): Promise<boolean> =>
    (await client.members.list()).members.every(({ clientUrls }) => clientUrls.length > 0)
  await started(members, until('all members serve', isWhole))
  return { urls, client, stop, [Symbol.asyncDispose]: stop }
}
