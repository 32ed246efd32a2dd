/**
 * Encodes auth tokens in snapshots as dummy members, for the reason given in `record-codec.ts`.
 * Unlike cluster records, tokens are not part of the state's hash.
 */
import { CodecError } from '@coracle/raft-core/codec'
import type { KeptToken } from '../commands/auth-types.ts'
import type { MemberAttributes } from '../commands/types.ts'

/** Id prefix for tokens. It cannot collide with the server's member ids, which are hexadecimal. */
const PREFIX = 'token '

export function isToken({ id }: MemberAttributes): boolean {
  return id.startsWith(PREFIX)
}

export function encodeTokens(
  tokens: readonly KeptToken[],
  authRevision: number,
): MemberAttributes[] {
  return tokens.map(({ digest, user, until }) => ({
    id: `${PREFIX}${digest}`,
    name: user,
    clientUrls: [String(until), String(authRevision)],
  }))
}

/** Returns the tokens that are valid at `authRevision`. Throws a CodecError if one is malformed. */
export function decodeTokens(
  encoded: readonly MemberAttributes[],
  authRevision: number,
): KeptToken[] {
  return encoded.flatMap(({ id, name: user, clientUrls }) => {
    const [until, writtenAt] = clientUrls.map(Number)
    if (until === undefined || !Number.isSafeInteger(until))
      throw new CodecError('a token without an expiry time')
    // Discard the token if users or roles changed after it was saved. Members running an older
    // release do not revoke saved tokens on a password change, so the token may no longer be valid.
    return writtenAt === authRevision ? [{ digest: id.slice(PREFIX.length), user, until }] : []
  })
}
