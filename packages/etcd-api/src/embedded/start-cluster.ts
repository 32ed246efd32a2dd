/** Several members in the process, which a test stops, restarts and cuts off. */
import { systemEnvironment } from '@coracle/raft-core'
import { checkArray, checkInteger } from '@coracle/raft-core/checks'
import type { EtcdId } from '../protocol/ids.ts'
import type { InProcessClient } from '../server/in-process/client.ts'
import { Clients } from './clients.ts'
import { type Controls, controls } from './controls.ts'
import { checkEmbedded, type EmbeddedOptions, type Member, publish } from './member.ts'
import { type GroupSlot, MemberGroup } from './member-group.ts'

export interface StartClusterOptions extends EmbeddedOptions {
  /** The number of members, from 1 to 9. Default 3. */
  readonly members?: number
  /** Where each member listens for other clients, so with port 0: `['127.0.0.1:0']`. Default: nowhere. */
  readonly listen?: readonly string[]
}

export interface ClusterMember {
  readonly id: EtcdId
  /** `infra1`, `infra2`, … */
  readonly name: string
  /** The client URLs of `listen`. They are the same after a restart. */
  readonly endpoints: readonly string[]
  /** A client of this member alone. */
  readonly client: InProcessClient
  readonly isRunning: boolean
  /** Stops the member without a hand-over of leadership. It keeps its data. */
  stop(): Promise<void>
  /** Starts the member with its data, after a stop if it runs. */
  restart(): Promise<void>
}

/**
 * `stop`, `restart`, `partition` and `heal` resolve when the cluster has settled: a majority has a
 * leader, and all other members know that they have none. `client` fails over between the members.
 */
export interface EmbeddedCluster extends Controls, AsyncDisposable {
  readonly members: readonly ClusterMember[]
  /** The client URLs of all members. */
  readonly endpoints: readonly string[]
  /** Rejects if no majority is running and connected. */
  leader(): Promise<ClusterMember>
  /** Cuts these members off from the others, in place of an earlier partition. Clients still reach them. */
  partition(members: readonly ClusterMember[]): Promise<void>
  heal(): Promise<void>
  /** Also heals the network and starts the members that are stopped. */
  reset(): Promise<void>
  /** Stops all members and ends the clients in this process. Idempotent. */
  close(): Promise<void>
}

const MAX_MEMBERS = 9

/**
 * Starts a cluster with its data in memory, and resolves when it has a leader.
 *
 * @example
 * await using cluster = await startCluster({ members: 3 })
 * await (await cluster.leader()).stop()
 * await cluster.client.put('greeting', 'hello')
 */
export async function startCluster(options: StartClusterOptions = {}): Promise<EmbeddedCluster> {
  checkEmbedded(options)
  const { members: size = 3, environment = systemEnvironment() } = options
  checkInteger('members', size, 1)
  if (size > MAX_MEMBERS)
    throw new RangeError(`members must be at most ${MAX_MEMBERS}, not ${size}`)
  const group = new MemberGroup(size, { ...options, environment })
  try {
    await group.restore()
    for (const { member, name } of group.slots) await publish(member as Member, name)
    return toEmbeddedCluster(group, new Clients(environment))
  } catch (error) {
    await group.close()
    throw error
  }
}

function toEmbeddedCluster(group: MemberGroup, clients: Clients): EmbeddedCluster {
  const { slots } = group
  const members = slots.map((slot): ClusterMember => ({
    id: slot.id,
    name: slot.name,
    endpoints: slot.clientUrls,
    client: clients.connect([slot]),
    get isRunning() {
      return slot.member !== null
    },
    stop: () => group.stop(slot),
    restart: () => group.restart(slot),
  }))
  const findSlot = (member: ClusterMember): GroupSlot => {
    const slot = slots[members.indexOf(member)]
    if (slot === undefined) throw new TypeError('members must be taken from cluster.members')
    return slot
  }
  const shared = controls(clients, slots, async () => (await group.leader()).member as Member)
  const close = (): Promise<void> => {
    clients.end()
    return group.close()
  }
  return {
    ...shared,
    members: [...members],
    endpoints: members.flatMap(({ endpoints }) => endpoints),
    leader: async () => members[slots.indexOf(await group.leader())] as ClusterMember,
    async partition(cutOff) {
      checkArray('members', cutOff)
      await group.partition(cutOff.map(findSlot))
    },
    heal: () => group.partition([]),
    reset: () => group.restore().then(() => shared.reset()),
    close,
    [Symbol.asyncDispose]: close,
  }
}
