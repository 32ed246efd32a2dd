/** Test controls for an embedded server or cluster. All changes are replicated through the log. */
import type { ClientOptions, EtcdClient } from '@coracle/etcd-client'
import {
  attributeCommand,
  encodeCommand,
  type KvCommand,
  type Lease,
} from '@coracle/kv-state-machine'
import { checkInteger } from '@coracle/raft-core/checks'
import { kvError } from '../protocol/errors.ts'
import type { Clients, MemberSlot } from './clients.ts'
import type { Member } from './member.ts'

export interface Controls {
  /** A client in the same process. */
  readonly client: EtcdClient
  /**
   * Creates an additional client, for example to authenticate as a user or simulate a client crash.
   */
  connect(options?: ClientOptions): EtcdClient
  /**
   * Deletes all keys, leases, users, roles and alarms, and disables authentication. Clients stay
   * connected, watches receive delete events, and the revision is not reset.
   */
  reset(): Promise<void>
  /**
   * Advances the clock by `ms` milliseconds for leases and in-process clients, as if the clients
   * had been paused. Resolves after expired leases have been revoked.
   *
   * A lease expires when the total time skipped since its last renewal reaches its TTL. To let an
   * in-process client keep a lease alive, advance by at most half the TTL at a time.
   */
  advanceTime(ms: number): Promise<void>
}

export function controls(
  clients: Clients,
  slots: readonly MemberSlot[],
  findLeader: () => Promise<Member>,
): Controls {
  const ages = new LeaseAges()
  const upToDate = async (): Promise<Member> => {
    const leader = await findLeader()
    await leader.node.read()
    return leader
  }
  return {
    client: clients.connect(slots),
    connect: (options) => clients.connect(slots, options),
    reset: async () => await reset(await upToDate()),
    async advanceTime(ms) {
      checkInteger('ms', ms)
      const leader = await upToDate()
      await execute(leader, ages.advance(leader.stateMachine.leases(), ms))
      await clients.advance(ms)
    },
  }
}

const ALL_KEYS = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) }

async function reset(member: Member): Promise<void> {
  const { stateMachine } = member
  await execute(
    member,
    stateMachine.alarms().map((alarm) => ({ type: 'alarm', request: { action: 'clear', alarm } })),
  )
  if (stateMachine.auth.enabled)
    await execute(member, [{ type: 'auth', request: { type: 'disable' } }])
  const { auth } = stateMachine
  await execute(member, [
    { type: 'delete-range', request: ALL_KEYS },
    ...stateMachine.leases().map(({ id }) => revocation(id)),
    ...auth
      .userNames()
      .map((user): KvCommand => ({ type: 'auth', request: { type: 'user-delete', user } })),
    ...auth
      .roleNames()
      .map((role): KvCommand => ({ type: 'auth', request: { type: 'role-delete', role } })),
  ])
}

/** Tracks the simulated time since each lease's last renewal. */
class LeaseAges {
  #ages = new Map<bigint, { readonly renewal: number; readonly ageMs: number }>()

  /** Returns commands that revoke expired leases and reduce the remaining TTL of the rest. */
  advance(leases: readonly Lease[], ms: number): KvCommand[] {
    const known = this.#ages
    this.#ages = new Map()
    return leases.map(({ id, ttl, renewal }) => {
      const before = known.get(id)
      const ageMs = (before?.renewal === renewal ? before.ageMs : 0) + ms
      this.#ages.set(id, { renewal, ageMs })
      const remainingTtl = Math.ceil(ttl - ageMs / 1_000)
      if (remainingTtl <= 0) return revocation(id)
      return { type: 'lease-checkpoint', request: { checkpoints: [{ id, renewal, remainingTtl }] } }
    })
  }
}

function revocation(id: bigint): KvCommand {
  return { type: 'lease-revoke', request: { id, renewal: 0 } }
}

type Command = Parameters<typeof encodeCommand>[0]

const COMMANDS_AT_ONCE = 500

/** Applies the commands as the root user. */
async function execute(
  { node, stateMachine }: Member,
  commands: readonly Command[],
): Promise<void> {
  const apply = async (command: Command): Promise<void> => {
    const { enabled, revision } = stateMachine.auth
    const bytes = encodeCommand(command)
    const { result } = await node.propose(
      enabled ? attributeCommand(bytes, { user: 'root', revision }) : bytes,
    )
    // The lease may have expired concurrently.
    if (result.type === 'failure' && result.code !== 'LEASE_NOT_FOUND') throw kvError(result.code)
  }
  for (let at = 0; at < commands.length; at += COMMANDS_AT_ONCE)
    await Promise.all(commands.slice(at, at + COMMANDS_AT_ONCE).map(apply))
}
