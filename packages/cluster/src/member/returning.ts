import { repliesOfCluster } from '../protocol/identity.ts'
import type { Replies } from '../protocol/messages.ts'
import {
  awaitedByReturning,
  isConfirmed,
  listFormerAddresses,
  type Return,
} from '../protocol/returning.ts'
import { PROBE } from './contacts.ts'
import type { Parts } from './parts.ts'
import { WaitingLog } from './waiting-log.ts'

/** Resolves, with the last replies, when a member with data may run its node. Rejects if it must not. */
export async function checkData(parts: Parts): Promise<Replies> {
  const { self, settings, lifetime, contacts, presence } = parts
  const waiting = new WaitingLog(self, settings)
  const own = presence.reply
  const situate = (replies: Replies): Return => ({
    self,
    own,
    founders: settings.founders,
    contacts: contacts.named,
    replies,
  })
  let replies: Replies = new Map()
  for (;;) {
    await contacts.resolve()
    const members = [own, ...repliesOfCluster(own, replies)].flatMap(({ membership }) =>
      membership.peers.map(({ address }) => address),
    )
    replies = await contacts.broadcast(
      [...contacts.named, ...members, ...listFormerAddresses(self, own, replies)],
      () => PROBE,
      (early) => isConfirmed(situate(early)),
    )
    const awaited = awaitedByReturning(situate(replies))
    if (awaited === null) return replies
    waiting.report(awaited)
    await lifetime.sleep(waiting.backoffMs)
  }
}
