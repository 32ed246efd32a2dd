/** An in-process test cluster whose members can be stopped, restarted and partitioned. */
import type { EtcdClient } from '@coracle/etcd-client'
import { systemEnvironment } from '@coracle/raft-core'
import { checkArray, checkInteger } from '@coracle/raft-core/checks'
import { copyOptions } from '@coracle/raft-core/internal'
import type { EtcdId } from '../protocol/ids.ts'
import { SERVER_OPTIONS, checkServerOptionNames } from '../services/options/unknown-options.ts'
import { Clients } from './clients.ts'
import { type Controls, controls } from './controls.ts'
import { checkEmbedded, type EmbeddedOptions, type Member, publish } from './member.ts'
import { type GroupSlot, MemberGroup } from './member-group.ts'

export interface StartClusterOptions extends EmbeddedOptions {
  /** The number of members, from 1 to 9. Default 3. */
  readonly members?: number
  /**
   * Listen addresses for every member. Use port 0 to avoid conflicts: `['127.0.0.1:0']`. Default:
   * none.
   */
  readonly listen?: readonly string[]
}

export interface ClusterMember {
  readonly id: EtcdId
  /** The member name: `infra1`, `infra2`, and so on. */
  readonly name: string
  /** The member's client URLs, which are stable across restarts. */
  readonly endpoints: readonly string[]
  /** A client pinned to this member. */
  readonly client: EtcdClient
  readonly isRunning: boolean
  /** Stops the member without transferring leadership. Its data is preserved. */
  stop(): Promise<void>
  /** Starts the member with its existing data, stopping it first if necessary. */
  restart(): Promise<void>
}

/**
 * A cluster whose members all run in this process. Its `client` fails over between members.
 *
 * `stop`, `restart`, `partition` and `heal` resolve once the cluster has settled. At that point,
 * members that can form a quorum agree on a leader, and all other members report no leader.
 */
export interface EmbeddedCluster extends Controls, AsyncDisposable {
  readonly members: readonly ClusterMember[]
  /** The client URLs of all members. */
  readonly endpoints: readonly string[]
  /** Returns the current leader. Rejects if there is no quorum. */
  leader(): Promise<ClusterMember>
  /**
   * Partitions these members from the rest, replacing any existing partition. Clients can still
   * reach them.
   */
  partition(members: readonly ClusterMember[]): Promise<void>
  heal(): Promise<void>
  /** Heals the network, starts stopped members and deletes all data. */
  reset(): Promise<void>
  /** Stops all members and closes in-process clients. Idempotent. */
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
  checkServerOptionNames('startCluster', options, ['members'])
  const { members: size = 3, environment = systemEnvironment() } = options
  checkInteger('members', size, 1)
  if (size > MAX_MEMBERS)
    throw new RangeError(`members must be at most ${MAX_MEMBERS}, not ${size}`)
  const group = new MemberGroup(size, {
    ...copyOptions(options, [...SERVER_OPTIONS, 'members']),
    environment,
  })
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
