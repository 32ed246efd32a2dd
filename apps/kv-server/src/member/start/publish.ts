/** Publishes this member's name and client URLs to the cluster. */
import { encodeCommand, type MemberAttributes } from '@coracle/kv-state-machine'
import { RaftError, type RaftNode } from '@coracle/raft-core'
import type { ServerConfig } from '../config/config.ts'
import type { MemberNode } from './node.ts'

export function toMemberAttributes({
  member,
  advertiseClientUrls,
}: ServerConfig): MemberAttributes {
  return { id: member.nodeId, name: member.name, clientUrls: advertiseClientUrls }
}

/**
 * Throws if the member's name and client URLs exceed `--max-request-bytes`. Without this check,
 * {@link publishMember} would retry indefinitely.
 */
export function checkPublishable(config: ServerConfig): void {
  const { length } = encodeCommand({ type: 'publish-member', request: toMemberAttributes(config) })
  if (length > config.maxRequestBytes)
    throw new RangeError(
      `--max-request-bytes=${config.maxRequestBytes} is too small: the name and the client URLs of this member take ${length} bytes`,
    )
}

/**
 * Publishes this member once it has passed the bootstrap check. Returns true when the member is
 * ready to serve clients.
 */
export async function publishAfterBootstrap(
  { node, bootstrapFailure }: MemberNode<unknown>,
  config: ServerConfig,
  options: { readonly signal: AbortSignal },
): Promise<boolean> {
  if ((await bootstrapFailure) !== null) return false
  return await publishMember(node, toMemberAttributes(config), options)
}

/**
 * Publishes the member's name and client URLs through Raft. The command is idempotent, so failures
 * are retried. Returns true once it is applied locally, or false if the signal aborts or the node
 * stops.
 */
export async function publishMember(
  node: RaftNode,
  attributes: MemberAttributes,
  { signal }: { readonly signal: AbortSignal },
): Promise<boolean> {
  const command = encodeCommand({ type: 'publish-member', request: attributes })
  return await retryUntilApplied(() => node.propose(command, { signal }), signal)
}

/** Repeats an idempotent proposal. Returns false if the signal aborts or the node stops first. */
export async function retryUntilApplied(
  propose: () => Promise<unknown>,
  signal: AbortSignal,
): Promise<boolean> {
  while (!signal.aborted) {
    try {
      await propose()
      return true
    } catch (error) {
      if (signal.aborted) break
      if (!(error instanceof RaftError)) throw error
      if (error.code === 'STOPPED') break
    }
  }
  return false
}
