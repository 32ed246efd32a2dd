import { CodecError } from '@coracle/raft-core/codec'
import type { Reader, Writer } from '@coracle/raft-core/internal'
import { readRole, readUser, writeRole, writeUser } from '../commands/auth-codec.ts'
import { type AuthStore, byText } from './auth-store.ts'
import type { AuthState } from '../commands/auth-types.ts'

/** Record types, in snapshot order. Roles precede the users that reference them. */
const SWITCH = 1
const ROLE = 2
const USER = 3

/** Fills a snapshot block with auth records. Returns the number written, or 0 when none remain. */
export type FillBlock = (writer: Writer, maxBytes: number) => number

/** Encodes users and roles into blocks. The encoding is deterministic. */
export function authBlocks({ enabled, revision, roles, users }: AuthState): FillBlock {
  const records: ((writer: Writer) => void)[] = [
    (writer) => {
      writer.u8(SWITCH)
      writer.boolean(enabled)
      writer.u64(revision)
    },
  ]
  for (const role of roles.toSorted(byName))
    records.push((writer) => {
      writer.u8(ROLE)
      writeRole(writer, role)
    })
  for (const user of users.toSorted(byName))
    records.push((writer) => {
      writer.u8(USER)
      writeUser(writer, user)
    })
  let next = 0
  return (writer, maxBytes) => {
    const first = next
    while (next < records.length && writer.length < maxBytes) records[next++]?.(writer)
    return next - first
  }
}

/**
 * Loads a snapshot block of users and roles, and returns its record count. Throws a CodecError on
 * invalid records.
 */
export function loadAuthBlock(reader: Reader, auth: AuthStore): number {
  let count = 0
  for (; reader.remaining > 0; count++) {
    const kind = reader.u8()
    if (kind === SWITCH) auth.loadAt({ enabled: reader.boolean(), revision: reader.u64() })
    else if (kind === ROLE) auth.loadRole(readRole(reader))
    else if (kind === USER) auth.loadUser(readUser(reader))
    else throw new CodecError('unknown type of auth record')
  }
  return count
}

function byName(a: { readonly name: string }, b: { readonly name: string }): number {
  return byText(a.name, b.name)
}
