/** The wait of a sole initial member for a cluster that has grown from it (see protocol/identity/founding.ts). */
import type { Stored } from '../../contracts/storage.ts'
import type { Transport } from '../../contracts/transport.ts'
import { RaftError } from '../../errors.ts'
import type { NodeOptions } from '../../options.ts'
import type { Peer } from '../../types.ts'
import type { NodeStatus } from '../status.ts'
import { storedMemberships } from './initial-membership.ts'
import { rejectionOf } from './rejection.ts'

/** The transports' longest delay between two connection attempts. */
const RECONNECT_MS = 1_000

interface Network {
  readonly transport: Transport
  readonly address: string | undefined
  /** The peers in the node's options. */
  readonly configured: readonly Peer[]
}

/** Whether members of a grown cluster could reach this node. Transports that route by id cannot probe an address. */
export function isOnNetwork({ transport, address, configured }: Network, stored: Stored): boolean {
  if (transport.isRunningAt === undefined) return false
  const peers = [...configured, ...(storedMemberships(stored).at(-1)?.membership.peers ?? [])]
  return Boolean(address) || peers.some((peer) => peer.address !== '')
}

/** The other members need one reconnection, and one election timeout if they have no leader. */
export function soleFounderTicks(options: Pick<NodeOptions, 'tickMs' | 'electionTicks'>): number {
  return Math.ceil(RECONNECT_MS / options.tickMs) + options.electionTicks
}

interface StartingNode {
  readonly lifetime: { readonly stopped: Promise<Error | null> }
  watch(options: { readonly signal: AbortSignal }): AsyncIterable<NodeStatus>
  close(options: { readonly handOver: boolean }): Promise<void>
}

/** Resolves when the node leads. If it stops or the signal aborts first, closes it and rejects. */
export async function untilLeader(node: StartingNode, signal: AbortSignal): Promise<void> {
  try {
    for await (const { role } of node.watch({ signal })) if (role === 'leader') return
    const failure = (await node.lifetime.stopped) ?? new RaftError('STOPPED', 'the node stopped')
    const reason = rejectionOf(failure)
    throw reason ? new RaftError('WRONG_STORAGE', failure.message, { reason }) : failure
  } catch (error) {
    await node.close({ handOver: false })
    throw error
  }
}
