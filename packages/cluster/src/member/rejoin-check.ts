import { RaftError } from '@coracle/raft-core'
import type { RejectionRecord } from '@coracle/raft-core/internal'
import { describeFailedLookup } from '@coracle/raft-core/internal/node'
import type { Network } from '../network/network.ts'
import {
  hasData,
  MAX_CALLERS,
  type Replies,
  type Reply,
  type Request,
} from '../protocol/messages.ts'
import { checkRejoin, findDisputant } from '../protocol/rejoin.ts'
import {
  isConfirmed,
  listFormerAddresses,
  listProbeTargets,
  type RejoinState,
  toClaim,
  updateConflicts,
} from '../protocol/rejoin-state.ts'
import type { OutgoingRequest } from './contacts.ts'
import type { MemberContext } from './context.ts'
import { URGENT_TIMEOUTS } from './peer-poller.ts'
import { WaitingLog } from './waiting-log.ts'

/**
 * Maximum rounds of probes that each non-member can add after the other checks have passed. Without
 * a limit, a removed member in a crash loop would block startup indefinitely.
 */
const MAX_EXTRA_ROUNDS = 2

/** A lookup takes five seconds if the first name server is down. */
const MAX_LOOKUP_MS = 10_000

interface Round {
  /** The callers that were known when the probes were sent. */
  readonly callers: ReadonlyMap<string, string>
  readonly replies: Replies
}

/**
 * Queries the peers of a restarting member to verify that it can safely start with its existing
 * data.
 */
export class RejoinCheck {
  readonly #context: MemberContext
  readonly #rejection: RejectionRecord
  readonly #network: Network
  readonly #sinceMs: number
  /**
   * The process ID of each non-member that has contacted this member and has existing data, by
   * address. These processes must be probed before startup continues.
   */
  readonly #callers = new Map<string, string>()
  readonly #silentCallers = new Set<string>()
  readonly #lookedUp = new Set<string>()
  #conflicts: Replies = new Map()

  constructor(context: MemberContext, rejection: RejectionRecord, network: Network) {
    this.#context = context
    this.#rejection = rejection
    this.#network = network
    this.#sinceMs = context.settings.environment.now()
  }

  reply({ from }: Request): Reply {
    const { reply } = this.#context.presence
    const isPeer = reply.membership.peers.some(({ id }) => id === from?.id)
    if (from === undefined || from.phase === 'empty' || isPeer) return reply
    if (!this.#callers.has(from.address)) {
      if (this.#callers.size >= MAX_CALLERS) return reply
      this.#silentCallers.add(from.address)
    }
    this.#callers.set(from.address, from.process)
    return reply
  }

  /**
   * Resolves with the latest replies once it is safe to start the node. Rejects if the data must
   * not be used, and stores that rejection if the data has proved to be a copy.
   */
  async check(): Promise<Replies> {
    try {
      return await this.#awaitPeers()
    } catch (error) {
      if (!(error instanceof RaftError && error.reason === 'copy')) throw error
      const { lifetime, data } = this.#context
      const stored = await data.storage.load()
      const advice = await lifetime.wait(() => this.#rejection.store('copy', stored))
      const { message, reason, runningAt } = error
      throw new RaftError('WRONG_STORAGE', `${message}. ${advice}`, { reason, runningAt })
    }
  }

  async #awaitPeers(): Promise<Replies> {
    const { self, settings, lifetime, presence, data } = this.#context
    const waiting = new WaitingLog(self, settings)
    let replies: Replies = new Map()
    const extraRounds = new Map<string, number>()
    for (;;) {
      const round = await this.#pollPeers(replies)
      replies = round.replies
      const state = this.#toState(replies)
      this.#conflicts = state.conflicts
      const disputant = findDisputant(state)
      if (disputant !== undefined) await lifetime.wait(() => data.disputeRecovery(disputant))
      const awaited = checkRejoin(state)
      if (awaited === null) {
        const missed = this.#listMissed(round).filter(
          (at) => (extraRounds.get(at) ?? 0) < MAX_EXTRA_ROUNDS,
        )
        if (missed.length === 0) break
        for (const at of missed) extraRounds.set(at, (extraRounds.get(at) ?? 0) + 1)
        waiting.report(`a reply from ${missed.join(' and ')}`)
      } else {
        extraRounds.clear()
        waiting.report(awaited)
      }
      await lifetime.sleep(waiting.backoffMs)
    }
    // Update the phase immediately after the checks, with no `await` in between. Otherwise, two
    // conflicting members could both pass their checks and start.
    presence.phase = 'starting'
    return replies
  }

  async #pollPeers(previous: Replies): Promise<Round> {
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
      for (const address of contacts.named) lifetime.spawn(this.#probe(address, ask(address)))
    })
    try {
      await this.#lookUpFormerAddresses(previous)
      await contacts.resolve()
      const callers = new Map(this.#callers)
      const addresses = [...listProbeTargets(this.#toState(previous)), ...callers.keys()]
      const isEnough = (early: Replies): boolean => isConfirmed(this.#toState(early))
      const replies = await contacts.broadcast(addresses, ask, isEnough)
      // A reply without data may be older than a request that arrived during the round.
      for (const [address, reply] of replies)
        if (hasData(reply) || (reply.state !== 'unreachable' && callers.has(address)))
          this.#silentCallers.delete(address)
      return { callers, replies }
    } finally {
      stopCalling()
    }
  }

  /**
   * A probe's timeout includes the name lookup. If a slow lookup hid their originals, two copies
   * would take each other's replies as proof that the cluster has moved.
   */
  async #lookUpFormerAddresses(replies: Replies): Promise<void> {
    const { self, settings, lifetime, presence } = this.#context
    for (const address of listFormerAddresses(self, presence.reply, replies)) {
      if (this.#network.lookUp === undefined || this.#lookedUp.has(address)) continue
      this.#lookedUp.add(address)
      const lookup = Promise.allSettled([this.#network.lookUp(address)])
      const [result] = (await lifetime.within(MAX_LOOKUP_MS, lookup)) ?? []
      if (result?.status !== 'fulfilled')
        settings.warnings.forward(describeFailedLookup(address), 'COPY_CHECK_INCOMPLETE')
    }
  }

  /** Records any conflict, because the peer may have stopped by the time that the round reaches it. */
  async #probe(address: string, request: OutgoingRequest): Promise<void> {
    const { contacts, presence } = this.#context
    const replies = new Map([[address, await contacts.send(address, request)]])
    this.#conflicts = updateConflicts(presence.reply, this.#conflicts, replies)
  }

  /**
   * Lists the callers whose latest process the round did not probe. A probe that was sent before a
   * process started reports it as unreachable.
   */
  #listMissed({ callers, replies }: Round): readonly string[] {
    return [...this.#callers].flatMap(([at, process]) =>
      callers.get(at) === process || replies.get(at)?.from?.process === process ? [] : at,
    )
  }

  #toState(replies: Replies): RejoinState {
    const { self, settings, contacts, presence, data } = this.#context
    const own = presence.reply
    return {
      self,
      own,
      recoveredAt: data.recoveredAt,
      disputedBy: data.disputedBy,
      founders: settings.founders,
      contacts: contacts.named,
      replies,
      conflicts: updateConflicts(own, this.#conflicts, replies),
      silentCallers: [...this.#silentCallers],
      listenedTimeouts: (settings.environment.now() - this.#sinceMs) / settings.electionMs,
    }
  }
}
