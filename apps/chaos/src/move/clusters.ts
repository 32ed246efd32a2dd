/** The source and target clusters of a migration, with three members each. */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type EtcdClient, etcdClient } from '@coracle/etcd-client'
import { coracle, etcd, Member, planCluster, type Product } from '@coracle/tooling-processes'
import { until } from '../until.ts'
import { outputOf, startCoracle } from './programs.ts'

export interface Side extends AsyncDisposable {
  readonly urls: readonly string[]
  readonly client: EtcdClient
  /** Kills the members. */
  stop(): Promise<void>
}

export async function startOld(directory: string, program: string): Promise<Side> {
  return start(await planMembers(etcd(program), join(directory, 'old')))
}

/** Starts the target cluster from a snapshot (step 1 of the migration guide). */
export async function startNew(
  directory: string,
  old: Side,
  flags: readonly string[],
): Promise<Side> {
  const snapshot = join(directory, 'snapshot.db')
  await writeFile(snapshot, old.client.snapshot())
  // Do not detach, so that Coracle and etcd get the same CPU scheduling.
  const members = await planMembers({ ...coracle(), isDetached: false }, join(directory, 'new'))
  for (const member of members) {
    const own = member.flags.filter((flag) => /^--(?:name|data-dir|initial-)/.test(flag))
    await outputOf(startCoracle('snapshot', 'restore', snapshot, '--follow', ...own))
  }
  return start(members, flags)
}

async function planMembers(product: Product, directory: string): Promise<readonly Member[]> {
  const cluster = await planCluster(directory)
  return cluster.members.map((plan) => new Member(product, cluster, plan))
}

async function start(members: readonly Member[], flags: readonly string[] = []): Promise<Side> {
  const urls = members.map(({ url }) => url)
  const client = etcdClient({ endpoints: urls, timeoutMs: 30_000 })
  const stop = async (): Promise<void> => {
    await Promise.all([client.close(), ...members.map((member) => member.kill())])
  }
  const isWhole = async (): Promise<boolean> =>
    (await client.members.list()).members.every(({ clientUrls }) => clientUrls.length > 0)
  try {
    await Promise.all(members.map((member) => member.start({ flags }).ready()))
    await until('all members have published their URLs', isWhole)
  } catch (error) {
    await stop()
    throw error
  }
  return { urls, client, stop, [Symbol.asyncDispose]: stop }
}
