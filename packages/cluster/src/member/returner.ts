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

/** Validates a restarting member's data against its contacts and peers before the node starts. */
export class Returner {
  readonly #parts: Parts
  readonly #sinceMs: number
  /** Addresses of non-empty members that contacted us but are not in our membership. */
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

  /**
   * Resolves with the latest replies once it is safe to start the node. Rejects if the data must
   * not be used.
   */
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
    // Set synchronously with the decision, so that any conflicting member that probes later backs
    // off.
    presence.phase = 'starting'
    return replies
  }

  async #ask(addresses: readonly string[], claim: Claim): Promise<Replies> {
    const { settings, contacts, lifetime } = this.#parts
    const ask = (address: string): Question => ({
      type: 'probe',
      claim: contacts.named.includes(address) ? claim : undefined,
    })
    // Resend periodically, because a request to a down host takes longer to time out than the
    // bootstrap delay.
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
