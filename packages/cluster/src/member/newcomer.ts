import {
  type Admission,
  admissionOf,
  awaitedByEmpty,
  foundingDelayMs,
  foundingMembership,
  isSameList,
} from '../protocol/founding.ts'
import type { Replies, Reply, Request } from '../protocol/messages.ts'
import { type Parts, throwIfRemoved } from './parts.ts'
import { WaitingLog } from './waiting-log.ts'

/**
 * A member with an empty storage. It runs no node until it knows its cluster.
 *
 * Replies can outlive the disk of their sender. A founds, tells B, loses its disk, and finds B and C
 * empty, since the reply to B is still in flight. If A founded again and B then accepted that reply,
 * their logs would start with different entries. So founding takes two rounds with the same ids,
 * which prove that all founders were empty at one moment, and the second round makes each of them
 * discard the replies to its earlier requests.
 */
export class Newcomer {
  readonly #parts: Parts
  readonly #foundsFromMs: number
  #isAdmitted = false
  /** The replies in flight are void. */
  #isFenced = false

  constructor(parts: Parts) {
    this.#parts = parts
    this.#foundsFromMs = parts.settings.environment.now() + foundingDelayMs(parts.settings)
  }

  reply({ type, peer }: Request): Reply {
    if (this.#isAdmitted) return { state: 'starting' }
    if (type === 'found') this.#isFenced = true
    if (type === 'announce') this.#parts.contacts.heardFrom(peer)
    return { state: 'empty', id: this.#parts.self.id, founders: this.#parts.settings.founders }
  }

  /** Resolves when this member has founded a cluster, or one lists it. */
  async admission(): Promise<Admission> {
    const { self, settings, contacts, lifetime } = this.#parts
    if (settings.founders.length + settings.join.length === 0)
      throw new TypeError('a member with an address and an empty storage requires founders or join')
    const waiting = new WaitingLog(self, settings)
    for (;;) {
      this.#isFenced = false
      const replies = await contacts.broadcast('join', self)
      if (this.#isFenced) continue
      throwIfRemoved(self, replies)
      const admission = admissionOf(self.id, replies) ?? (await this.#found(replies))
      if (admission !== null) {
        this.#isAdmitted = true
        return admission
      }
      waiting.report(awaitedByEmpty(self, settings.founders, replies))
      await lifetime.sleep(waiting.backoffMs)
    }
  }

  async #found(replies: Replies): Promise<Admission | null> {
    const { self, settings, contacts } = this.#parts
    const { founders, environment, log } = settings
    if (environment.now() < this.#foundsFromMs) return null
    const membership = foundingMembership(self, founders, replies)
    if (membership === null) return null
    const confirmed = foundingMembership(self, founders, await contacts.broadcast('found', self))
    if (confirmed === null || !isSameList(confirmed.voters, membership.voters)) return null
    log({ level: 'info', type: 'founded', message: `founded a cluster of ${founders.length}` })
    return { membership }
  }
}
