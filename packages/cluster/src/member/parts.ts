import { type Peer, RaftError } from '@coracle/raft-core'
import type { Settings } from '../options.ts'
import { isRemoved, type Replies } from '../protocol/messages.ts'
import type { Contacts } from './contacts.ts'
import type { Lifetime } from './lifetime.ts'

/** What a member has before and after its node starts. */
export interface Parts {
  readonly self: Peer
  readonly settings: Settings
  readonly lifetime: Lifetime
  readonly contacts: Contacts
}

export function throwIfRemoved({ id }: Peer, replies: Replies): void {
  if (isRemoved(id, replies))
    throw new RaftError(
      'REMOVED',
      `${id} was removed from the cluster: delete its data to join as a new member`,
    )
}
