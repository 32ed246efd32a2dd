/** The encoding of tokens in snapshots. */
import { CodecError } from '@coracle/raft-core/codec'
import type { ClusterState } from '../cluster/cluster-state.ts'
import type { MemberAttributes } from '../commands/types.ts'
import type { AuthStore } from './auth-store.ts'
import type { KeptToken } from '../commands/auth-types.ts'

/** Id prefix for token records. It cannot collide with member ids, which are hexadecimal. */
const PREFIX = 'token '

/**
 * Adds the auth tokens to a snapshot by encoding each token as a dummy cluster member. This keeps
 * the snapshot readable during a rolling upgrade: the previous release would reject a new record
 * type, but it ignores unknown members.
 */
export function withTokens(cluster: ClusterState, { tokens, revision }: AuthStore): ClusterState {
  const records = tokens.all().map(({ digest, user, until }): MemberAttributes => {
    const id = `${PREFIX}${digest}`
    return { id, name: user, clientUrls: [String(until), String(revision)] }
  })
  const entries = records.map((record) => [record.id, record] as const)
  return { ...cluster, members: new Map([...cluster.members, ...entries]) }
}

/**
 * Reverses {@link withTokens}: moves the tokens from a snapshot's member list into the token store.
 */
export function takeTokens(cluster: ClusterState, { tokens, revision }: AuthStore): ClusterState {
  const members = new Map(cluster.members)
  const kept: KeptToken[] = []
  for (const { id, name: user, clientUrls } of cluster.members.values()) {
    if (!id.startsWith(PREFIX)) continue
    members.delete(id)
    const [until, writtenAt] = clientUrls.map(Number)
    if (until === undefined || !Number.isSafeInteger(until))
      throw new CodecError('a token without an expiry time')
    // Discard the token if users or roles changed after it was saved. Members running the previous
    // release do not revoke saved tokens on a password change, so the token may no longer be valid.
    if (writtenAt === revision) kept.push({ digest: id.slice(PREFIX.length), user, until })
  }
  tokens.keep(kept, 0)
  return { ...cluster, members }
}
