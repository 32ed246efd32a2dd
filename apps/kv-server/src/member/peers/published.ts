/**
 * Reads member attributes (names and client URLs) from the state machine and from unapplied Raft
 * log entries.
 */
import {
  decodeCommand,
  type KvCommand,
  type KvStateMachine,
  type MemberAttributes,
} from '@coracle/kv-state-machine'
import type { RaftNode, Storage } from '@coracle/raft-core'
import { CodecError } from '@coracle/raft-core/codec'

const BATCH = { maxBytes: 1 << 20 }

export interface PublishedSources {
  readonly node: Pick<RaftNode, 'status'>
  readonly stateMachine: KvStateMachine
  readonly storage: Pick<Storage, 'entries'>
}

/**
 * Returns the name and client URLs that each member has published. Also scans unapplied log
 * entries, because a restarted member does not apply them until a leader is elected. Without the
 * scan, a peer that lost its disk could be mistaken for a new member.
 */
export async function readPublished({
  node,
  stateMachine,
  storage,
}: PublishedSources): Promise<readonly MemberAttributes[]> {
  const { membership, appliedIndex, firstIndex, durableIndex } = node.status()
  const published = new Map(stateMachine.members().map((each) => [each.id, each]))
  let next = Math.max(appliedIndex + 1, firstIndex)
  while (next <= durableIndex && membership.peers.some(({ id }) => !published.has(id))) {
    const entries = await storage.entries(next, durableIndex + 1, BATCH)
    for (const { type, data } of entries) {
      const command = type === 'command' ? tryDecode(data) : null
      if (command?.type === 'publish-member') published.set(command.request.id, command.request)
    }
    next += entries.length
  }
  return [...published.values()]
}

/**
 * Decodes a key-value command. Returns null for unrecognized commands, such as migration commands
 * or commands from a newer release.
 */
function tryDecode(data: Uint8Array): KvCommand | null {
  try {
    return decodeCommand(data)
  } catch (error) {
    if (error instanceof CodecError) return null
    throw error
  }
}
