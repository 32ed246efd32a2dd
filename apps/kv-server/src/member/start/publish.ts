/** Publishes the name and the client URLs of this member to the cluster. */
import { encodeCommand, type MemberAttributes } from '@coracle/kv-state-machine'
import { RaftError, type RaftNode } from '@coracle/raft-core'
import type { ServerConfig } from '../config/config.ts'

export function toMemberAttributes({
  member,
  advertiseClientUrls,
}: ServerConfig): MemberAttributes {
  return { id: member.nodeId, name: member.name, clientUrls: advertiseClientUrls }
}

/**
 * Throws if the attributes exceed the request size limit, which would make {@link publishMember}
 * retry indefinitely.
 */
export function checkPublishable(config: ServerConfig): void {
  const { length } = encodeCommand({ type: 'publish-member', request: toMemberAttributes(config) })
  if (length > config.maxRequestBytes)
    throw new RangeError(
      `--max-request-bytes=${config.maxRequestBytes} is too small: the name and the client URLs of this member take ${length} bytes`,
    )
}

/**
 * Proposes the attributes, retrying as needed because the command is idempotent. Resolves with true
 * once the proposal is applied locally, or false if the signal aborts or the node stops first.
 */
export async function publishMember(
  node: RaftNode,
  attributes: MemberAttributes,
  { signal }: { readonly signal: AbortSignal },
): Promise<boolean> {
  const command = encodeCommand({ type: 'publish-member', request: attributes })
  while (!signal.aborted) {
    try {
      await node.propose(command, { signal })
      return true
    } catch (error) {
      if (signal.aborted) break
      if (!(error instanceof RaftError)) throw error
      if (error.code === 'STOPPED') break
    }
  }
  return false
}
