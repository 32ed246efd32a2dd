import { bootstrapMembership } from '@coracle/raft-core'
import { memoryStorage } from '@coracle/storage-memory'
import { virtualWorld } from '@coracle/test-clock'
import { memoryNetwork } from '@coracle/transport-memory'
import { onTestFinished } from 'vitest'
import {
  type KvStateMachine,
  kvStateMachine,
  type RunningKvStore,
  type StartKvStoreOptions,
  startKvStore,
} from '../src/index.ts'

interface Member {
  readonly id: string
  readonly node: RunningKvStore['node']
  readonly stateMachine: KvStateMachine
  readonly kv: RunningKvStore
}

interface Cluster extends Member {
  readonly leader: Member
  readonly network: ReturnType<typeof memoryNetwork>
  readonly isolate: (id: string) => void
}

/**
 * Starts three members with a simulated clock and a 2 s election timeout. The returned `kv` is a
 * follower's store.
 */
export async function startCluster(
  options: Partial<StartKvStoreOptions> = {},
  create: () => KvStateMachine = kvStateMachine,
): Promise<Cluster> {
  const { environment } = virtualWorld()
  const network = memoryNetwork({ environment })
  const membership = bootstrapMembership(['a', 'b', 'c'].map((id) => ({ id, address: '' })))
  const members = await Promise.all(
    membership.voters.map(async (id) => {
      const stateMachine = create()
      const layers = { stateMachine, storage: memoryStorage(), transport: network.transport(id) }
      const kv = await startKvStore({
        id,
        membership,
        environment,
        tickMs: 200,
        keepEntries: 0,
        ...layers,
        ...options,
      })
      onTestFinished(() => kv.close())
      return { id, node: kv.node, stateMachine, kv }
    }),
  )
  await members[0]!.node.read()
  const leader = members.find(({ node }) => node.status().role === 'leader')!
  const follower = members.find((member) => member !== leader)!
  const isolate = (id: string): void =>
    network.partition(
      [id],
      membership.voters.filter((other) => other !== id),
    )
  return { ...follower, leader, network, isolate }
}
