import { type Peer, RaftError } from '@coracle/raft-core'
import type { DiskSpace } from '@coracle/storage-file'
import type { MemberData } from '../data/member-data.ts'
import type { Settings } from '../options.ts'
import type { Contacts } from './contacts.ts'
import type { Lifetime } from './lifetime.ts'
import type { Links } from './links.ts'
import type { Presence } from './presence.ts'

/** What a member has before and after its node starts. */
export interface Parts {
  readonly self: Peer
  readonly settings: Settings
  readonly lifetime: Lifetime
  readonly data: MemberData
  readonly space: DiskSpace
  readonly presence: Presence
  readonly contacts: Contacts
  readonly links: Links
}

/** False after an operational error. One that stops the node is reported by `stopped`. */
export async function succeeds(request: Promise<unknown>): Promise<boolean> {
  try {
    await request
    return true
  } catch (error) {
    if (error instanceof RaftError) return false
    throw error
  }
}
