/**
 * An in-process test cluster that runs real Raft nodes over an in-memory network. It has three
 * members by default, each with its own server.
 */
import { kvStateMachine, type KvStateMachine, type KvResult } from '@coracle/kv-state-machine'
import {
  bootstrapMembership,
  type Membership,
  type RaftNode,
  type StartNodeOptions,
  startNode,
} from '@coracle/raft-core'
import { memoryDisk } from '@coracle/storage-memory'
import { memoryNetwork, type MemoryNetwork } from '@coracle/transport-memory'
import { extendElectionTimeout, REAL_TICKS, until } from '@coracle/tooling-test-support'
import { type EtcdServer, type EtcdServerOptions, etcdServer } from '../../src/index.ts'
import { CLUSTER_ID, type RawClient, rawClient } from './harness.ts'

export interface RealMember extends AsyncDisposable {
  readonly id: string
  readonly node: RaftNode<KvResult>
  readonly stateMachine: KvStateMachine
  readonly client: RawClient
  readonly address: string
}

export interface RealCluster extends AsyncDisposable {
  readonly network: MemoryNetwork
  readonly members: readonly RealMember[]
  readonly leader: RealMember
  readonly followers: readonly RealMember[]
  /** Restarts the member with its data. */
  restart(id: string): Promise<RealMember>
  /** Starts a newly added member with an empty disk. */
  join(id: string): Promise<RealMember>
  /** Stops the member permanently. */
  stop(id: string): Promise<void>
}

/** The ids of the initial members, and options for their Raft nodes. */
export interface InitialCluster extends Pick<
  StartNodeOptions<KvResult>,
  'snapshotEntries' | 'keepEntries' | 'electionTicks' | 'foundsWithMajority'
> {
  readonly ids?: readonly string[]
}

/** Options per member. */
export type ServerOptionsOf = (member: { readonly id: string }) => Partial<EtcdServerOptions>

const IDS = ['a', 'b', 'c']

export async function startRealCluster(
  options: Partial<EtcdServerOptions> | ServerOptionsOf = {},
  { ids = IDS, ...settings }: InitialCluster = {},
): Promise<RealCluster> {
  const network = memoryNetwork()
  const founders = bootstrapMembership(ids.map((id) => ({ id, address: id })))
  const disks = new Map(ids.map((id) => [id, memoryDisk()]))
  const start = async (id: string, membership?: Membership): Promise<RealMember> => {
    const storage = disks.get(id)?.open()
    if (storage === undefined) throw new Error(`no member ${id}`)
    const transport = network.transport(id)
    const stateMachine = kvStateMachine()
    const node = await startNode({
      id,
      storage,
      transport,
      stateMachine,
      ...(membership ? { membership } : { contacts: founders.peers }),
      ...REAL_TICKS,
      initialElectionTickAdvance: 9,
      ...settings,
    })
    const server: EtcdServer = await etcdServer({
      node,
      stateMachine,
      cluster: { id: CLUSTER_ID },
      member: { id: BigInt(`0x${id}`) },
      listen: ['127.0.0.1:0'],
      shutdownTimeoutMs: 100,
      ...(typeof options === 'function' ? options({ id }) : options),
    })
    const address = server.addresses[0] ?? ''
    const client = rawClient(address)
    return {
      id,
      node,
      stateMachine,
      client,
      address,
      async [Symbol.asyncDispose]() {
        client[Symbol.dispose]()
        await server[Symbol.asyncDispose]()
        await node[Symbol.asyncDispose]()
        await transport[Symbol.asyncDispose]()
        await storage[Symbol.asyncDispose]()
      },
    }
  }
  const members = new Map<string, RealMember>()
  for (const id of ids) members.set(id, await start(id, founders))
  const leads = (member: RealMember): boolean => member.node.status().role === 'leader'
  const cluster: RealCluster = {
    network,
    get members() {
      return [...members.values()]
    },
    get leader() {
      return cluster.members.find(leads) ?? cluster.members[0]!
    },
    get followers() {
      return cluster.members.filter((member) => !leads(member))
    },
    async restart(id) {
      await members.get(id)?.[Symbol.asyncDispose]()
      const member = await start(id)
      members.set(id, member)
      await member.node.read()
      return member
    },
    async join(id) {
      disks.set(id, memoryDisk())
      const member = await start(id)
      members.set(id, member)
      return member
    },
    async stop(id) {
      await members.get(id)?.[Symbol.asyncDispose]()
      members.delete(id)
    },
    async [Symbol.asyncDispose]() {
      for (const member of members.values()) await member[Symbol.asyncDispose]()
    },
  }
  await until(() => cluster.members.some(leads))
  if (settings.electionTicks === undefined)
    for (const { node } of cluster.members) await extendElectionTimeout(node)
  for (const { node } of cluster.members) await node.read()
  return cluster
}
