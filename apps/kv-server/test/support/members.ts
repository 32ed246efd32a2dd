/** Starts test clusters from the built server, with a client for each member. */
import { once } from 'node:events'
import { createServer, get } from 'node:http'
import type { ClientTls, EtcdClient } from '@coracle/etcd-client'
import * as processes from '@coracle/tooling-processes'
import { until } from '@coracle/tooling-test-support'
import { agreedLeader } from '../../src/tools/processes/index.ts'
import { directClient, fetchHash, listTexts } from './direct-client.ts'

export { builtProgram } from '@coracle/tooling-processes'

/** Flags that halve the default Raft timeouts, to speed up tests with many elections. */
export const SHORT_TIMEOUTS: readonly string[] = [
  '--heartbeat-interval=50',
  '--election-timeout=500',
]

export interface StartOptions extends processes.StartOptions {
  /** TLS options for the test client. Default: plaintext. */
  readonly tls?: ClientTls
}

/** A server process with a client. The process starts on construction. */
export class TestMember extends processes.Member {
  readonly client: EtcdClient

  constructor(
    cluster: processes.ClusterPlan,
    plan: processes.MemberPlan,
    options: StartOptions = {},
  ) {
    super(processes.coracle(), cluster, plan)
    this.client = directClient(this.address, options.tls)
    this.start(options)
  }

  override async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([this.client.close(), super[Symbol.asyncDispose]()])
  }
}

export interface TestCluster extends processes.Cluster<TestMember> {
  /** Waits until all reachable members agree on a leader, and returns it. */
  leader(): Promise<TestMember>
}

export interface ClusterOptions extends processes.ClusterOptions {
  /** Additional options for a member. */
  readonly options?: (memberIndex: number) => StartOptions
}

/** Starts a cluster and waits until all members are ready. */
export async function startCluster(options: ClusterOptions = {}): Promise<TestCluster> {
  const cluster = await createCluster(options)
  await cluster.ready()
  return cluster
}

/** Starts a cluster without waiting for readiness. */
export async function createCluster({
  options,
  ...shared
}: ClusterOptions = {}): Promise<TestCluster> {
  const cluster = await processes.createCluster(
    (all, plan, memberIndex) => new TestMember(all, plan, options?.(memberIndex)),
    shared,
  )
  const what = 'the members that answer agree on a leader'
  return { ...cluster, leader: () => until(what, () => agreedLeader(cluster.members)) }
}

/** Tries the put on each member in turn until it is acknowledged. */
export async function putSomewhere(
  members: readonly TestMember[],
  key: string,
  value: string,
): Promise<void> {
  let attempt = Math.floor(Math.random() * members.length)
  await until(`${key} is acknowledged`, async () => {
    const member = members[attempt++ % members.length] as TestMember
    return member.client.put(key, value, { timeoutMs: 1_000 }).catch(() => null)
  })
}

/** Asserts that all members are consistent and contain the expected keys. */
export async function expectAllHold(
  members: readonly TestMember[],
  prefix: string,
  wanted: ReadonlyMap<string, string>,
): Promise<void> {
  const revisions = await Promise.all(
    members.map(async ({ client, plan }) => {
      const found = await listTexts(client, prefix, { timeoutMs: 10_000 })
      for (const [key, value] of wanted)
        if (found.get(key) !== value)
          throw new Error(`${plan.name} has ${found.get(key)} for ${key}, not ${value}`)
      return (await client.status()).revision
    }),
  )
  const revision = Math.min(...revisions)
  const hashes = await Promise.all(members.map(({ client }) => fetchHash(client, revision)))
  const [first] = hashes
  for (const { hash } of hashes)
    if (hash !== first?.hash) throw new Error(`members differ at revision ${revision}`)
}

/**
 * Responds to the bootstrap check in place of an initial member, as `running` does. The cluster then
 * bootstraps as if that member had failed directly afterwards.
 */
export async function standInFor(
  absent: TestMember,
  running: TestMember,
): Promise<AsyncDisposable> {
  const server = createServer(({ url }, response) => {
    get(running.peerUrl + url, (view) =>
      view.pipe(response.writeHead(view.statusCode ?? 500, view.headers)),
    ).on('error', () => response.destroy())
  })
  await once(server.listen(absent.plan.peerPort, '127.0.0.1'), 'listening')
  return {
    async [Symbol.asyncDispose]() {
      server.close().closeAllConnections()
      await once(server, 'close')
    },
  }
}
