/** The encoding of tokens in snapshots. */
import { CodecError } from '@coracle/raft-core/codec'
import type { ClusterState } from '../cluster/cluster-state.ts'
import type { MemberAttributes } from '../commands/types.ts'
import type { AuthStore } from './auth-store.ts'
import type { KeptToken } from '../commands/auth-types.ts'

/** Id prefix for token records. It cannot collide with member ids, which are hexadecimal. */
const PREFIX = 'token '

/**
 * Encodes tokens as member attributes for a snapshot. The previous release rejects unknown record
 * types but ignores attributes of unknown members, so this keeps snapshots compatible during a
 * rolling upgrade.
 */
export function withTokens(cluster: ClusterState, { tokens, revision }: AuthStore): ClusterState {
  const records = tokens.all().map(({ digest, user, until }): MemberAttributes => {
    const id = `${PREFIX}${digest}`
    return { id, name: user, clientUrls: [String(until), String(revision)] }
  })
  const entries = records.map((record) => [record.id, record] as const)
  return { ...cluster, members: new Map([...cluster.members, ...entries]) }
}

/** Extracts the tokens from the member attributes of a snapshot. */
export function takeTokens(cluster: ClusterState, { tokens, revision }: AuthStore): ClusterState {
  const members = new Map(cluster.members)
  const kept: KeptToken[] = []
  for (const { id, name: user, clientUrls } of cluster.members.values()) {
    if (!id.startsWith(PREFIX)) continue
    members.delete(id)
    const [until, writtenAt] = clientUrls.map(Number)
    if (until === undefined || !Number.isSafeInteger(until))
      throw new CodecError('a token without an expiry time')
    // Discard the token if the auth revision changed after it was written. The password may have
    // changed, and the previous release does not delete tokens in that case.
    if (writtenAt === revision) kept.push({ digest: id.slice(PREFIX.length), user, until })
  }
  tokens.keep(kept, 0)
  return { ...cluster, members }
}
