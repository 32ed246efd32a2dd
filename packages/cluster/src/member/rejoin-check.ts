import { MAX_CALLERS, type Replies, type Reply, type Request } from '../protocol/messages.ts'
import {
  checkRejoin,
  isConfirmed,
  listProbeTargets,
  type RejoinState,
  toClaim,
} from '../protocol/rejoin.ts'
import type { OutgoingRequest } from './contacts.ts'
import type { MemberContext } from './context.ts'
import { URGENT_TIMEOUTS } from './peer-poller.ts'
import { WaitingLog } from './waiting-log.ts'

/**
 * Maximum consecutive rounds of probes that are repeated only because a non-member restarted.
 * Without a limit, a removed member in a crash loop would block startup indefinitely.
 */
const MAX_EXTRA_ROUNDS = 2

/**
 * Queries the peers of a restarting member to verify that it can safely start with its existing
 * data.
 */
export class RejoinCheck {
  readonly #context: MemberContext
  readonly #sinceMs: number
  /**
   * The process ID of each non-member that has contacted this member and has existing data, by
   * address. These processes must be probed before startup continues.
   */
  readonly #callers = new Map<string, string>()

  constructor(context: MemberContext) {
    this.#context = context
    this.#sinceMs = context.settings.environment.now()
  }

  reply({ from }: Request): Reply {
    const { reply } = this.#context.presence
    const isPeer = reply.membership.peers.some(({ id }) => id === from?.id)
    if (from === undefined || from.phase === 'empty' || isPeer) return reply
    if (this.#callers.has(from.address) || this.#callers.size < MAX_CALLERS)
      this.#callers.set(from.address, from.process)
    return reply
  }

  /**
   * Resolves with the latest replies once it is safe to start the node. Rejects if the data must
   * not be used.
   */
  async check(): Promise<Replies> {
    const { self, settings, lifetime, presence } = this.#context
    const waiting = new WaitingLog(self, settings)
    let replies: Replies = new Map()
    let extraRounds = 0
    for (;;) {
      const callers = new Map(this.#callers)
      replies = await this.#pollPeers([...callers.keys()], replies)
      const awaited = checkRejoin(this.#toState(replies))
      // A probe that was sent before a process started reports it as unreachable.
      const missed = [...this.#callers].flatMap(([at, process]) =>
        callers.get(at) === process || replies.get(at)?.from?.process === process ? [] : at,
      )
      const unprobed = missed.find((at) => !callers.has(at) || extraRounds < MAX_EXTRA_ROUNDS)
      if (awaited === null && unprobed === undefined) break
      waiting.report(awaited ?? `a reply from ${unprobed}`)
      extraRounds = awaited === null ? extraRounds + 1 : 0
      await lifetime.sleep(waiting.backoffMs)
    }
    // Update the phase immediately after the checks, with no `await` in between. Otherwise, two
    // conflicting members could both pass their checks and start.
    presence.phase = 'starting'
    return replies
  }

  async #pollPeers(callers: readonly string[], previous: Replies): Promise<Replies> {
    const { settings, contacts, lifetime } = this.#context
    const claim = toClaim(this.#toState(previous))
    const ask = (address: string): OutgoingRequest => ({
      type: 'probe',
      claim: contacts.named.includes(address) ? claim : undefined,
    })
    // Send extra probes to the seed peers on a timer. A round can block on DNS or on an unreachable
    // host. In the meantime, a wiped peer that received no probe could bootstrap a new cluster.
    // Ordinary restarts probe less often, because many members may restart at once.
    const timeouts = claim.origin === undefined ? 2 * URGENT_TIMEOUTS : URGENT_TIMEOUTS
    const stopCalling = settings.environment.every(timeouts * settings.electionMs, () => {
      for (const address of contacts.named) lifetime.spawn(contacts.send(address, ask(address)))
    })
    try {
      await contacts.resolve()
      const addresses = [...listProbeTargets(this.#toState(previous)), ...callers]
      return await contacts.broadcast(addresses, ask, (early) => isConfirmed(this.#toState(early)))
    } finally {
      stopCalling()
    }
  }

  #toState(replies: Replies): RejoinState {
    const { self, settings, contacts, presence, data } = this.#context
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
