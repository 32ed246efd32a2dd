import { type Peer, RaftError } from '@coracle/raft-core'
import type { DiskSpace } from '@coracle/storage-file/internal'
import type { MemberData } from '../data/member-data.ts'
import type { Settings } from '../options.ts'
import type { Contacts } from './contacts.ts'
import type { Lifetime } from './lifetime.ts'
import type { Links } from './links.ts'
import type { Presence } from './presence.ts'

/** Dependencies shared by a member's components, available before the node starts. */
export interface MemberContext {
  readonly self: Peer
  readonly settings: Settings
  readonly lifetime: Lifetime
  readonly data: MemberData
  readonly space: DiskSpace
  readonly presence: Presence
  readonly contacts: Contacts
  readonly links: Links
}

/**
 * Returns true if the request succeeds, and false if it fails with a `RaftError`. The error is safe
 * to discard, because the node's `stopped` promise also reports fatal errors.
 */
export async function succeeds(request: Promise<unknown>): Promise<boolean> {
  try {
    await request
    return true
  } catch (error) {
    if (error instanceof RaftError) return false
    throw error
  }
}
