import {
  type Claim,
  MAX_CALLERS,
  type Replies,
  type Reply,
  type Request,
} from '../protocol/messages.ts'
import {
  awaitedByReturning,
  isConfirmed,
  listAsked,
  type Return,
  toClaim,
} from '../protocol/returning.ts'
import type { Question } from './contacts.ts'
import type { Parts } from './parts.ts'
import { URGENT_TIMEOUTS } from './survey.ts'
import { WaitingLog } from './waiting-log.ts'

/** A member with data. It runs no node until its contacts, its peers and its callers agree with that. */
export class Returner {
  readonly #parts: Parts
  readonly #sinceMs: number
  /** The members with data of another cluster or another membership that have called. */
  readonly #callers = new Set<string>()

  constructor(parts: Parts) {
    this.#parts = parts
    this.#sinceMs = parts.settings.environment.now()
  }

  reply({ from }: Request): Reply {
    const { reply } = this.#parts.presence
    const isPeer = reply.membership.peers.some(({ id }) => id === from?.id)
    if (from !== undefined && from.phase !== 'empty' && !isPeer && this.#callers.size < MAX_CALLERS)
      this.#callers.add(from.address)
    return reply
  }

  /** Resolves, with the last replies, when the member may run its node. Rejects if it must not. */
  async check(): Promise<Replies> {
    const { self, settings, lifetime, contacts, presence } = this.#parts
    const waiting = new WaitingLog(self, settings)
    let replies: Replies = new Map()
    for (;;) {
      await contacts.resolve()
      const before = this.#situate(replies)
      const asked = [...listAsked(before), ...this.#callers]
      replies = await this.#ask(asked, toClaim(before))
      const awaited = awaitedByReturning(this.#situate(replies))
      if (awaited !== null) waiting.report(awaited)
      else if ([...this.#callers].every((address) => asked.includes(address))) break
      await lifetime.sleep(waiting.backoffMs)
    }
    // In the same turn as the decision: whoever calls from now on must give way.
    presence.phase = 'starting'
    return replies
  }

  async #ask(addresses: readonly string[], claim: Claim): Promise<Replies> {
    const { settings, contacts, lifetime } = this.#parts
    const ask = (address: string): Question => ({
      type: 'probe',
      claim: contacts.named.includes(address) ? claim : undefined,
    })
    // A request to a machine that is down takes longer than an empty founder listens after its start.
    const stopCalling = settings.environment.every(URGENT_TIMEOUTS * settings.electionMs, () => {
      if (claim.origin === undefined) return
      for (const address of contacts.named) lifetime.spawn(contacts.send(address, ask(address)))
    })
    return await contacts
      .broadcast(addresses, ask, (early) => isConfirmed(this.#situate(early)))
      .finally(stopCalling)
  }

  #situate(replies: Replies): Return {
    const { self, settings, contacts, presence, data } = this.#parts
    return {
      self,
      own: presence.reply,
      recoveredAt: data.recoveredAt,
      founders: settings.founders,
      contacts: contacts.named,
      replies,
      listenedTimeouts: (settings.environment.now() - this.#sinceMs) / settings.electionMs,
    }
  }
}
